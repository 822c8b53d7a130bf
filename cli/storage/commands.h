/* commands.h - the commands of `vrms storage` about whole groups.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_STORAGE_COMMANDS_H
#define VRMS_CLI_STORAGE_COMMANDS_H

#include "cli/base/task.h"

vrms_task_work vrms_storage_work_add, vrms_storage_work_remove; /* groups.c */
vrms_task_work vrms_storage_work_list, vrms_storage_work_show;  /* show.c */

#endif
