/* Shows a VM's screen with noVNC, whose bytes travel through a channel of Cockpit to "vrms vm console".
 * Sources: noVNC's docs/API.md, and "Payload: stream" in Cockpit's doc/protocol.md.
 * SPDX-License-Identifier: GPL-2.0-or-later */
/* global AS_ADMIN, PROBLEMS, button, byId, cockpit, fill, keyOfVm, lineOf, make, marked, named, openDialog, page, wordsOf */
"use strict";

const RECONNECT_MS = 1000, RECONNECT_MS_MAX = 15000;

/* noVNC takes any object that has these members of a WebSocket (rawChannelProps in its core/websock.js). */
function socketOf(command) {
	const channel = cockpit.channel({payload: "stream", spawn: wordsOf(command), binary: true, err: "message", ...AS_ADMIN});
	const socket = {binaryType: "arraybuffer", protocol: "", readyState: WebSocket.OPEN, onopen: null, onmessage: null, onerror: null,
		send: bytes => channel.send(bytes), close: () => channel.close("cancelled")};

	channel.addEventListener("message", (event, bytes) => socket.onmessage({data: bytes}));
	channel.addEventListener("close", (event, {problem, message}) => {
		Object.assign(socket, {readyState: WebSocket.CLOSED, failure: PROBLEMS[problem] ?? message?.trim()});
		socket.onclose({code: 1000, wasClean: true});
	});
	return socket;
}

class VmScreen {
	constructor(vm, RFB) {
		Object.assign(this, {RFB, key: keyOfVm(vm), name: vm.name, wait_ms: RECONNECT_MS});
		this.isNameUnique = this.namesakes().length === 1;
		this.title = make("h2", {id: "screen-title"});
		this.line = make("code.dim");
		this.state = make("span.small", {role: "status"});
		this.frame = make("div.frame");
		this.closer = button("Close", () => this.close());
		this.element = make("section", {id: "screen", "aria-labelledby": "screen-title"},
			make("div.head", this.title, this.state),
			make("div.buttons", button("Type into it", () => this.client?.focus()), button("Send Ctrl+Alt+Del", () => this.client?.sendCtrlAltDel()),
				button("Full screen", () => this.frame.requestFullscreen().then(() => this.client?.focus())), this.closer,
				make("span.dim", "Shift+F12 takes the keyboard back.")),
			this.frame, this.line);
		this.frame.addEventListener("keydown", event => this.release(event), {capture: true});
		byId("vms").parentNode.before(this.element);
		byId("jobs").open = false;
		this.element.scrollIntoView({block: "start"});
		this.update();
	}

	/* The guest gets all other keys, also Tab and Escape. */
	release(event) {
		if (event.key === "F12" && event.shiftKey) {
			event.stopPropagation();
			event.preventDefault();
			this.client?.sendKey(0xffe1, "ShiftLeft", false);
			this.client?.sendKey(0xffe2, "ShiftRight", false);
			(document.fullscreenElement ? document.exitFullscreen() : Promise.resolve()).then(() => this.closer.focus());
		}
	}

	namesakes() {
		return page.status.vms.filter(one => one.name === this.name);
	}

	/* The key changes when a VM is imported, or migrates without a resource.  Two hosts may each have a VM of one name. */
	findVm() {
		const namesakes = this.namesakes();

		return page.status.vms.find(one => keyOfVm(one) === this.key) ?? (this.isNameUnique && namesakes.length === 1 ? namesakes[0] : null);
	}

	/* It is called with each new status.  A host that has died closes no connection, so the VM's new host is the only sign. */
	update() {
		const vm = this.findVm();

		if (!vm?.host || vm.state === "stopped") {
			this.client?.disconnect();
			fill(this.state, marked("off", vm ? "The VM does not run. The screen comes back when it does." :
				"The status no longer lists this VM. If it was renamed, open its screen again."));
		} else if (!this.client && !this.timer) {
			this.connect(vm);
		} else if (vm.host !== this.host) {
			this.client?.disconnect();
		}
	}

	connect({name, host}) {
		const command = {command: "vm console", names: [name], options: {vnc: true, stdio: true}}, socket = socketOf(command);

		fill(this.title, "Screen of ", named(name));
		fill(this.line, lineOf(command));
		fill(this.state, marked("busy", "Connecting\u2026"));
		this.host = host;
		this.client = Object.assign(new this.RFB(this.frame, socket), {scaleViewport: true, background: "black"});
		this.client.addEventListener("connect", () => {
			fill(this.state, marked("ok", "Connected to ", named(host)));
			this.wait_ms = RECONNECT_MS;
			/* The focus is on the body if it was on the screen that has ended. */
			if (!this.wasConnected || document.activeElement === document.body)
				this.frame.querySelector("canvas").focus({preventScroll: true});
			this.wasConnected = true;
		});
		this.client.addEventListener("disconnect", () => {
			fill(this.state, socket.failure ? marked("warning", socket.failure, " (trying again)") : marked("busy", "Connecting again\u2026"));
			this.client = null;
			this.timer = setTimeout(() => {
				this.timer = null;
				if (this.element.isConnected)
					this.update();
			}, this.wait_ms);
			this.wait_ms = Math.min(2 * this.wait_ms, RECONNECT_MS_MAX);
		});
	}

	close() {
		this.element.remove();
		this.client?.disconnect();
		VmScreen.shown = null;
		byId("filter").focus();
	}
}

/* The page shows one screen at a time. */
async function openScreen(vm) {
	const noVnc = await import("./novnc/core/rfb.js").catch(() => null);

	VmScreen.shown?.close();
	if (noVnc)
		VmScreen.shown = new VmScreen(vm, noVnc.default);
	else
		openDialog("Screen", make("p", "This installation of VRMS has no noVNC. Install the package novnc, and then VRMS again."));
}
