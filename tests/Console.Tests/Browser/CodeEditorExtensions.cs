using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Browser;

/// <summary>Reads and writes a CodeMirror editor, which is not a form field.</summary>
internal static class CodeEditorExtensions
{
    /// <summary>Replaces the text, as pasting over a selection of all text would.</summary>
    public static async Task SetEditorTextAsync(this ILocator editor, string text)
    {
        await editor.PressAsync("Control+a");
        await editor.Page.Keyboard.InsertTextAsync(text);
    }

    /// <summary>Returns the text. It must be short, because the editor renders only the lines near the visible ones.</summary>
    public static Task<string> GetEditorTextAsync(this ILocator editor) =>
        editor.EvaluateAsync<string>("e => [...e.querySelectorAll('.cm-line')].map(line => line.textContent).join('\\n')");
}
