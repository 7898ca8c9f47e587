// The buttons that copy commands.
document.documentElement.className = 'js';
document.querySelectorAll('.cmd').forEach(function (command) {
  const button = command.querySelector('button'), code = command.querySelector('code');
  function showCopied() {
    button.textContent = 'Copied';
    setTimeout(function () { button.textContent = 'Copy'; }, 1500);
  }
  function copySelection() {
    getSelection().selectAllChildren(code);
    document.execCommand('copy');
    showCopied();
  }
  button.addEventListener('click', function () {
    if (navigator.clipboard) navigator.clipboard.writeText(code.textContent).then(showCopied, copySelection);
    else copySelection();
  });
});
