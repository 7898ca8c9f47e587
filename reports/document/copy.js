// The buttons that copy commands.
(() => {
    'use strict';
    const COPIED_MS = 1500;
    document.documentElement.className = 'js';
    document.querySelectorAll('.cmd').forEach(command => {
        const button = /** @type {HTMLElement} */ (command.querySelector('button'));
        const code = /** @type {HTMLElement} */ (command.querySelector('code'));
        function showCopied() {
            button.textContent = 'Copied';
            setTimeout(() => { button.textContent = 'Copy'; }, COPIED_MS);
        }
        function copySelection() {
            const selection = /** @type {Selection} */ (getSelection());
            selection.selectAllChildren(code);
            document.execCommand('copy');
            showCopied();
        }
        button.addEventListener('click', () => {
            if (navigator.clipboard) {
                navigator.clipboard.writeText(code.textContent || '').then(showCopied, copySelection);
            } else {
                copySelection();
            }
        });
    });
})();
