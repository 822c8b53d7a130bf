# SPDX-License-Identifier: GPL-2.0-or-later

# vrms plan, and the planned moves that drain, rebalance and place carry out.
vrms_SOURCES += \
	cli/planning/barred.c cli/planning/barred.h \
	cli/planning/batch_turn.c cli/planning/batch_turn.h \
	cli/planning/batch.c cli/planning/batch.h \
	cli/planning/context.c cli/planning/context.h \
	cli/planning/dry_run.c cli/planning/dry_run.h \
	cli/planning/hand_over.c cli/planning/hand_over.h \
	cli/planning/lists_write.c cli/planning/lists_write.h \
	cli/planning/make_room.c cli/planning/make_room.h \
	cli/planning/plan.c \
	cli/planning/proof.c cli/planning/proof.h \
	cli/planning/reach.c cli/planning/reach.h \
	cli/planning/refresh.c cli/planning/refresh.h \
	cli/planning/relocate.c cli/planning/relocate.h \
	cli/planning/report.h \
	cli/planning/report_json.c \
	cli/planning/report_text.c \
	cli/planning/unconstrained.c cli/planning/unconstrained.h \
	cli/planning/votes.c cli/planning/votes.h
