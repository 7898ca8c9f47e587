// The timeline of report.html. It selects among the rows and log lines that timeline.c stored as HTML, and draws nothing itself.
'use strict';

/**
 * @typedef {object} Row
 * @property {number} time in nanoseconds of the run
 * @property {number} end of an event that lasts; else 0
 * @property {string} kind message, view, event, gap or log
 * @property {string} number its sequence number, which may exceed 2^53; of a log line its replica
 * @property {string} html escaped by turncoat
 */

(async function () {
    const ROWS_BEFORE = 12, ROWS_AFTER = 24, ROWS_MORE = 60, SEQUENCE_ROWS = 150;
    const LINES_BEFORE = 6, LINES_AFTER = 3, ZOOM_MAX = 64, STEPS = 200;

    const section = /** @type {HTMLElement} */ (document.getElementById('timeline'));
    /** @param {string} selector */
    const find = selector => /** @type {HTMLElement} */ (section.querySelector(selector));
    /** @param {string} name */
    const control = name => /** @type {HTMLInputElement} */ (find(`[name=${name}]`));
    const pan = find('.pan'), plot = find('.plot'), list = find('.rows'), caption = find('.diagram .caption');
    const runEnd = Number(section.dataset.end), focus = Number(section.dataset.focus);
    const begin = Number(section.dataset.begin), span = runEnd - begin; // of the lanes
    const word = find('.controls label span').textContent;
    const original = {rows: list.innerHTML, caption: caption.textContent};

    /** @returns {Promise<Row[]>} */
    async function unpack() {
        const text = atob(find('.store').dataset.rows || ''), bytes = new Uint8Array(text.length);
        for (let i = 0; i < text.length; i++)
            bytes[i] = text.charCodeAt(i);
        const stream = new Blob([bytes]).stream().pipeThrough(new (Reflect.get(window, 'DecompressionStream'))('deflate'));
        return (await new Response(stream).text()).split('\n').slice(0, -1).map(line => {
            const [time, end, kind, number, ...html] = line.split('\t');
            return {time: Number(time), end: Number(end), kind, number, html: html.join('\t')};
        });
    }

    if (!('DecompressionStream' in window))
        return; // the page stays as it is without a script
    const stored = await unpack();
    const rows = stored.filter(row => row.kind !== 'log'), lines = stored.filter(row => row.kind === 'log');
    const events = rows.filter(row => row.kind === 'event'), gaps = rows.filter(row => row.kind === 'gap');
    let moment = focus, zoom = 1;
    /** The rows of the choice, the part of them that is shown, and the row before which the moment is marked. */
    let shown = {rows, first: 0, end: 0, now: -1};

    /** @param {number} time */
    const seconds = time => (time / 1e9).toFixed(4);
    /** Where the moment is on the lanes, from 0 to 1. */
    const position = () => Math.max(0, moment - begin) / span;

    /**
     * How many of the rows are not later than this time.
     * @param {Row[]} some
     * @param {number} time
     */
    function countUntil(some, time) {
        const later = some.findIndex(row => row.time > time);
        return later < 0 ? some.length : later;
    }

    /**
     * Moves the cursor and the logs.
     * @param {number} time
     */
    function setMoment(time) {
        moment = Math.min(Math.max(Math.round(time), 0), runEnd);
        find('.cursor').setAttribute('x', `${Math.min(99.8, 100 * position())}%`);
        const x = plot.getBoundingClientRect().width * position();
        if (x < pan.scrollLeft || x > pan.scrollLeft + pan.clientWidth)
            pan.scrollLeft = x - pan.clientWidth / 2;
        control('moment').value = seconds(moment);
        pan.setAttribute('aria-valuenow', seconds(moment));
        section.querySelectorAll('.logs .caption span').forEach(span => span.textContent = seconds(moment));
        section.querySelectorAll('.logs ol').forEach(log => {
            const own = lines.filter(line => line.number === log.getAttribute('data-node')), at = countUntil(own, moment);
            const after = own.slice(at, at + LINES_AFTER).map(line => line.html).join('');
            log.innerHTML = own.slice(Math.max(0, at - LINES_BEFORE), at).map(line => line.html).join('') +
                (after && `<li class="now"></li>${after}`);
        });
    }

    /** Shows the part of the choice, below the cuts, pauses and gaps that began before it and still last. */
    function showRows() {
        const part = shown.rows.slice(shown.first, shown.end), from = part.length > 0 ? part[0].time : moment;
        const lasting = shown.rows.slice(0, shown.first).filter(row => row.end > from);
        const html = part.map(row => row.html);
        if (shown.now >= 0)
            html.splice(shown.now - shown.first, 0, '<div class="now"></div>');
        list.innerHTML = lasting.map(row => row.html).concat(html).join('');
        control('earlier').hidden = shown.first === 0;
        control('later').hidden = shown.end >= shown.rows.length;
        section.classList.add('picked');
    }

    /** @param {number} time */
    function pickMoment(time) {
        setMoment(time);
        const now = countUntil(rows, moment), gap = gaps.find(row => row.time < moment && moment <= row.end);
        shown = {rows, first: Math.max(0, now - ROWS_BEFORE), end: now + ROWS_AFTER, now};
        showRows();
        control('sequence').value = '';
        caption.textContent = gap ?
            `Messages from ${seconds(gap.time)} s to ${seconds(gap.end)} s were not kept. These are the nearest to ${seconds(moment)} s.` :
            `All that happened around ${seconds(moment)} s.`;
    }

    /**
     * Names the nearest sequence numbers that have messages.
     * @param {string} number
     */
    function describeMissing(number) {
        const kept = rows.filter(row => row.number !== '').map(row => BigInt(row.number)).sort((a, b) => Number(a - b));
        const nearest = [kept.filter(other => other < BigInt(number)).pop(), kept.find(other => other > BigInt(number))];
        const named = nearest.filter(other => other !== undefined).join(' and ');
        return `${word} ${number}: no message of it ${gaps.length > 0 ? 'was kept' : 'was seen'}.${named && ` Nearest: ${named}.`}`;
    }

    /**
     * Shows its messages, with the view changes and events of their time.
     * @param {string} number digits
     */
    function pickSequence(number) {
        const own = rows.filter(row => row.number === number);
        control('sequence').value = number;
        if (own.length === 0) {
            shown = {rows: [], first: 0, end: 0, now: -1};
            showRows();
            caption.textContent = describeMissing(number);
            return;
        }
        const from = own[0].time, to = own[own.length - 1].time, margin = Math.min(to - from, 1e8);
        /** @param {Row} row */
        const touches = row => row.kind === 'gap' && row.end >= from - margin && row.time <= to + margin;
        const chosen = rows.filter(row => row.number === number || touches(row) ||
            (row.kind !== 'message' && Math.max(row.time, row.end) >= from && row.time <= to));
        shown = {rows: chosen, first: 0, end: SEQUENCE_ROWS, now: -1};
        setMoment(from);
        showRows();
        caption.textContent = `${word} ${number}, from ${seconds(from)} s to ${seconds(to)} s.` +
            (gaps.some(touches) ? ' Some of its messages may not have been kept.' : '');
    }

    function reset() {
        list.innerHTML = original.rows;
        caption.textContent = original.caption;
        control('earlier').hidden = control('later').hidden = true;
        control('sequence').value = '';
        section.classList.remove('picked');
        setZoom(1);
        setMoment(focus);
    }

    /** @param {number} factor */
    function setZoom(factor) {
        zoom = Math.min(Math.max(factor, 1), ZOOM_MAX);
        plot.style.width = `${100 * zoom}%`;
        pan.scrollLeft = plot.getBoundingClientRect().width * position() - pan.clientWidth / 2;
    }

    /** @param {boolean} isForward */
    function pickEvent(isForward) {
        const event = isForward ? events.find(row => row.time > moment) : events.filter(row => row.time < moment).pop();
        pickMoment(event ? event.time : isForward ? runEnd : 0);
    }

    /**
     * Calls `pick` when the field gets a number of this form.
     * @param {string} name
     * @param {RegExp} form
     * @param {(text: string) => void} pick
     */
    function readField(name, form, pick) {
        const field = control(name);
        const read = () => {
            const text = field.value.trim().replace(name === 'moment' ? / *s$/ : /[, ]/g, '').replace(',', '.');
            if (form.test(text))
                pick(text);
            else
                caption.textContent = `Expected a number, found "${field.value}".`;
        };
        field.addEventListener('change', read);
        field.addEventListener('keydown', event => event.key === 'Enter' && read());
    }

    /** @type {Record<string, () => void>} */
    const buttons = {
        previous: () => pickEvent(false),
        next: () => pickEvent(true),
        in: () => setZoom(zoom * 2),
        out: () => setZoom(zoom / 2),
        reset,
        earlier: () => { shown.first = Math.max(0, shown.first - ROWS_MORE); showRows(); },
        later: () => { shown.end += ROWS_MORE; showRows(); },
    };
    /** @type {Record<string, () => void>} */
    const keys = {
        ArrowLeft: () => pickMoment(moment - span / STEPS / zoom),
        ArrowRight: () => pickMoment(moment + span / STEPS / zoom),
        Home: () => pickMoment(0),
        End: () => pickMoment(runEnd),
        PageUp: buttons.previous,
        PageDown: buttons.next,
        '+': buttons.in,
        '-': buttons.out,
        Escape: reset,
    };

    Object.entries(buttons).forEach(([name, action]) => control(name).addEventListener('click', action));
    readField('moment', /^(\d+\.?\d*|\.\d+)$/, text => pickMoment(Number(text) * 1e9));
    readField('sequence', /^\d{1,20}$/, text => pickSequence(BigInt(text).toString()));
    pan.addEventListener('keydown', event => {
        if (!(event.key in keys) || event.altKey || event.ctrlKey || event.metaKey)
            return;
        event.preventDefault();
        keys[event.key]();
    });
    plot.addEventListener('click', event => {
        const box = plot.getBoundingClientRect();
        pickMoment(begin + span * (event.clientX - box.left) / box.width);
    });
    list.addEventListener('toggle', event => {
        const row = /** @type {HTMLDetailsElement} */ (event.target);
        if (!row.open)
            return;
        section.classList.add('picked');
        setMoment(Number(row.dataset.t));
    }, true);
    document.addEventListener('click', event => {
        const link = /** @type {Element} */ (event.target).closest('a[data-moment], a[data-sequence]');
        if (!(link instanceof HTMLElement))
            return;
        if (link.dataset.moment)
            pickMoment(Number(link.dataset.moment));
        else
            pickSequence(link.dataset.sequence || '0');
    });

    pan.tabIndex = 0;
    Object.entries({
        role: 'slider',
        'aria-label': 'Second of the run. Arrow keys move it, Page Up and Page Down go to events.',
        'aria-valuemin': '0',
        'aria-valuemax': seconds(runEnd),
    }).forEach(([name, value]) => pan.setAttribute(name, value));
    setMoment(focus);
    find('.controls').hidden = false;
})();
