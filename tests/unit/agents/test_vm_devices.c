/* A stop and a monitor beside other users of the VM's block device, which is a real loop device.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/blkpg.h>
#include <linux/loop.h>
#include <sched.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "common/device_writes.h"
#include "common/file.h"
#include "tests/fakes/vm_world.h"
#include "tests/unit/unit.h"

#define WORLD struct fake_world *world VRMS_CLEANUP(fake_world_freep) = fake_world_new()

/* The device is detached when the test's process ends.  `reader` keeps it open until then. */
static struct {
	char path[32];
	int file, reader;
} disk;

static bool attach_disk(void)
{
	int control VRMS_CLEANUP(vrms_closep) = open("/dev/loop-control", O_RDWR);

	disk.file = memfd_create("disk", 0);
	ck_assert_int_eq(ftruncate(disk.file, 1 << 20), 0);
	for (int i = 0; control >= 0 && i < 20; i++) { /* Another program may take the free one. */
		struct loop_config config = {.fd = (unsigned)disk.file,
					     .info.lo_flags =
						 LO_FLAGS_AUTOCLEAR | LO_FLAGS_PARTSCAN};

		snprintf(disk.path, sizeof(disk.path), "/dev/loop%d",
			 ioctl(control, LOOP_CTL_GET_FREE));
		int fd VRMS_CLEANUP(vrms_closep) = open(disk.path, O_RDWR);

		if (fd >= 0 && ioctl(fd, LOOP_CONFIGURE, &config) == 0) {
			disk.reader = open(disk.path, O_RDONLY);
			return true;
		}
	}
	unit_skip("no loop device can be attached");
	return false;
}

static void configure_disk(struct fake_world *world, const char *more)
{
	char text[512];

	snprintf(text, sizeof(text),
		 "<domain type='qemu'><name>web</name><uuid>" FAKE_UUID "</uuid><devices>"
		 "<disk type='block' device='disk'><source dev='%s'/><target dev='vda'/>%s</disk>"
		 "</devices></domain>",
		 disk.path, more);
	fake_world_write_config(world, text);
}

/* This process stands in for QEMU.  Returns its descriptor of the disk. */
static int boot(struct fake_world *world, int flags)
{
	int fd = open(disk.path, flags);

	ck_assert_int_ge(fd, 0);
	fake_world_boot(world);
	world->process_pid = getpid();
	ck_assert_int_eq(fake_world_run(world, "monitor", 20000), VRMS_OCF_SUCCESS);
	return fd;
}

static enum vrms_ocf_exit stop(struct fake_world *world)
{
	world->config.force_stop = true;
	return fake_world_run(world, "stop", 3000);
}

START_TEST(a_writer_of_a_disk_that_config_does_not_name_fails_stop_and_monitor)
{
	WORLD;

	if (!attach_disk()) {
		return;
	}
	int fd = boot(world, O_RDWR);

	ck_assert_int_eq(stop(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "open for writing");
	ck_assert_int_eq(fake_world_run(world, "monitor", 3000), VRMS_OCF_ERR_GENERIC);
	close(fd);
	ck_assert_int_eq(fake_world_run(world, "monitor", 20000), VRMS_OCF_NOT_RUNNING);
}
END_TEST

START_TEST(a_reader_fails_no_stop_and_keeps_no_dirty_page)
{
	WORLD;
	char byte = 0;

	if (!attach_disk()) {
		return;
	}
	int fd = boot(world, O_RDWR);

	ck_assert_int_eq(write(fd, "x", 1), 1);
	close(fd);
	world->process_pid = 0; /* The stop finds QEMU without descriptors, as in its exit. */
	ck_assert_int_eq(stop(world), VRMS_OCF_SUCCESS);
	ck_assert_int_eq(pread(disk.file, &byte, 1, 0), 1);
	ck_assert_int_eq(byte, 'x');
}
END_TEST

START_TEST(a_shareable_disk_may_have_other_writers)
{
	WORLD;

	if (!attach_disk()) {
		return;
	}
	configure_disk(world, "<shareable/>");
	boot(world, O_RDWR);
	ck_assert_int_eq(stop(world), VRMS_OCF_SUCCESS);
}
END_TEST

START_TEST(the_disk_of_a_stopped_vm_may_be_restored)
{
	WORLD;

	if (!attach_disk()) {
		return;
	}
	configure_disk(world, "");
	close(boot(world, O_RDWR));
	ck_assert_int_eq(stop(world), VRMS_OCF_SUCCESS);
	ck_assert_int_ge(open(disk.path, O_RDWR), 0);
	ck_assert_int_eq(fake_world_run(world, "monitor", 20000), VRMS_OCF_NOT_RUNNING);
	ck_assert_int_eq(stop(world), VRMS_OCF_SUCCESS);
}
END_TEST

START_TEST(without_a_record_the_disks_of_config_are_tested)
{
	WORLD;

	if (!attach_disk()) {
		return;
	}
	configure_disk(world, "");
	fake_world_boot(world);
	world->process_pid = 0;
	ck_assert_int_eq(fake_world_run(world, "monitor", 20000), VRMS_OCF_SUCCESS);
	ck_assert_int_ge(open(disk.path, O_RDWR), 0);
	ck_assert_int_eq(stop(world), VRMS_OCF_ERR_GENERIC);
	configure_disk(world, "<readonly/>");
	ck_assert_int_eq(stop(world), VRMS_OCF_SUCCESS);
}
END_TEST

START_TEST(another_vm_may_write_under_the_name_that_libvirt_gave_it)
{
	WORLD;

	if (!attach_disk()) {
		return;
	}
	boot(world, O_RDWR);
	ck_assert_int_eq(prctl(PR_SET_NAME, "qemu:db"), 0);
	ck_assert_int_eq(stop(world), VRMS_OCF_SUCCESS);
}
END_TEST

static void count_descriptor(void *count, const struct vrms_device_descriptor *descriptor)
{
	*(int *)count += strcmp(descriptor->path, disk.path) == 0;
}

START_TEST(a_descriptor_of_the_path_alone_is_no_reader)
{
	int count = 0;

	if (!attach_disk()) {
		return;
	}
	ck_assert_int_ge(open(disk.path, O_PATH), 0);
	ck_assert(vrms_device_each_open(getpid(), count_descriptor, &count));
	ck_assert_int_eq(count, 1);
}
END_TEST

START_TEST(the_test_of_a_whole_lun_finds_the_writes_to_its_partition)
{
	struct blkpg_partition part = {.start = 1 << 19, .length = 1 << 19, .pno = 1};
	struct blkpg_ioctl_arg add = {BLKPG_ADD_PARTITION, .datalen = sizeof(part), .data = &part};
	struct vrms_deadline deadline = vrms_deadline_in(NULL, 0);
	struct vrms_error error = {""};
	char path[40], byte = 0;

	if (!attach_disk()) {
		return;
	}
	if (ioctl(disk.reader, BLKPG, &add) != 0) {
		ck_assert_int_eq(errno, EACCES); /* blkpg_do_ioctl() in Linux's block/ioctl.c */
		unit_skip("needs the capability CAP_SYS_ADMIN");
		return;
	}
	snprintf(path, sizeof(path), "%sp1", disk.path);
	if (open(path, O_RDONLY) < 0) { /* This reader keeps the dirty page. */
		unit_skip("/dev has no node for the partition");
		return;
	}
	int fd = open(path, O_RDWR);

	ck_assert_int_eq(write(fd, "x", 1), 1);
	ck_assert_int_eq(vrms_device_await_stack(disk.path, &deadline, &error), -EBUSY);
	ck_assert_ptr_nonnull(strstr(error.text, path));
	close(fd);
	deadline = vrms_deadline_in(NULL, 20000);
	ck_assert_int_eq(vrms_device_await_stack(disk.path, &deadline, &error), 0);
	ck_assert_int_eq(pread(disk.file, &byte, 1, part.start), 1);
	ck_assert_int_eq(byte, 'x');
}
END_TEST

static void write_attribute(const char *name, const char *prefix, int number)
{
	struct stat status;
	char path[64];

	ck_assert_int_eq(fstat(disk.reader, &status), 0);
	snprintf(path, sizeof(path), "/sys/dev/block/%u:%u", major(status.st_rdev),
		 minor(status.st_rdev));
	(void)mkdir(path, 0755);
	int folder VRMS_CLEANUP(vrms_closep) = open(path, O_DIRECTORY);
	int fd VRMS_CLEANUP(vrms_closep) = openat(folder, name, O_WRONLY | O_CREAT | O_TRUNC, 0644);

	ck_assert_int_gt(dprintf(fd, "%s%d\n", prefix, number), 0);
}

/* The loop device gets the attributes of an NBD device, in a sysfs that only this process sees. */
START_TEST(the_server_of_an_nbd_device_fails_no_stop_but_a_write_in_flight_does)
{
	WORLD;

	if (!attach_disk()) {
		return;
	}
	if (unshare(CLONE_NEWNS) < 0 || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0 ||
	    mount("none", "/sys/dev/block", "tmpfs", 0, NULL) < 0) {
		unit_skip("no mount namespace can be made");
		return;
	}
	boot(world, O_RDWR);
	write_attribute("pid", "", getppid());
	write_attribute("inflight", "0 ", 1);
	ck_assert_int_eq(stop(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "open for writing");
	write_attribute("pid", "", getpid());
	ck_assert_int_eq(stop(world), VRMS_OCF_ERR_GENERIC);
	fake_world_says(world, "writes in flight: 1");
	write_attribute("inflight", "0 ", 0);
	ck_assert_int_eq(stop(world), VRMS_OCF_SUCCESS);
}
END_TEST

UNIT_MAIN("vm_devices", a_writer_of_a_disk_that_config_does_not_name_fails_stop_and_monitor,
	  a_reader_fails_no_stop_and_keeps_no_dirty_page, a_shareable_disk_may_have_other_writers,
	  the_disk_of_a_stopped_vm_may_be_restored, without_a_record_the_disks_of_config_are_tested,
	  another_vm_may_write_under_the_name_that_libvirt_gave_it,
	  a_descriptor_of_the_path_alone_is_no_reader,
	  the_server_of_an_nbd_device_fails_no_stop_but_a_write_in_flight_does,
	  the_test_of_a_whole_lun_finds_the_writes_to_its_partition)
