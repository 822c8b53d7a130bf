/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "ocf/exit.h"

#include <errno.h>
#include <stddef.h>

#include "common/cleanup.h"

enum vrms_ocf_exit vrms_ocf_exit_from_errno(int rc)
{
	switch (rc) {
	case 0:
		return VRMS_OCF_SUCCESS;
	case -EINVAL:
	case -ERANGE:
		return VRMS_OCF_ERR_CONFIGURED;
	case -EACCES:
	case -EPERM:
		return VRMS_OCF_ERR_PERM;
	case -ENOENT:
	case -ENOSYS:
		return VRMS_OCF_ERR_INSTALLED;
	case -EOPNOTSUPP:
		return VRMS_OCF_ERR_UNIMPLEMENTED;
	default:
		return VRMS_OCF_ERR_GENERIC;
	}
}

const char *vrms_ocf_exit_name(int code)
{
	static const char *const names[] = {
	    [VRMS_OCF_SUCCESS] = "OCF_SUCCESS",
	    [VRMS_OCF_ERR_GENERIC] = "OCF_ERR_GENERIC",
	    [VRMS_OCF_ERR_ARGS] = "OCF_ERR_ARGS",
	    [VRMS_OCF_ERR_UNIMPLEMENTED] = "OCF_ERR_UNIMPLEMENTED",
	    [VRMS_OCF_ERR_PERM] = "OCF_ERR_PERM",
	    [VRMS_OCF_ERR_INSTALLED] = "OCF_ERR_INSTALLED",
	    [VRMS_OCF_ERR_CONFIGURED] = "OCF_ERR_CONFIGURED",
	    [VRMS_OCF_NOT_RUNNING] = "OCF_NOT_RUNNING",
	    [VRMS_OCF_RUNNING_PROMOTED] = "OCF_RUNNING_PROMOTED",
	    [VRMS_OCF_FAILED_PROMOTED] = "OCF_FAILED_PROMOTED",
	    [VRMS_OCF_DEGRADED] = "OCF_DEGRADED",
	    [VRMS_OCF_DEGRADED_PROMOTED] = "OCF_DEGRADED_PROMOTED",
	};

	if (code >= 0 && code < (int)VRMS_COUNT_OF(names) && names[code] != NULL) {
		return names[code];
	}
	return "unknown";
}
