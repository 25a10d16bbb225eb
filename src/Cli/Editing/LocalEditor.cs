using System.Diagnostics;

namespace Cavra.Actors.Cli.Editing;

/// <summary>Runs the user's editor on this machine.</summary>
internal static class LocalEditor
{
    private static readonly string[] DefaultEditors = ["editor", "vi", "nano"];

    /// <summary>Returns the editor's command. Without a terminal, only one that the user has chosen can work.</summary>
    internal static string Find(CliContext context)
    {
        if ((context.GetVariable("VISUAL") ?? context.GetVariable("EDITOR")) is { } editor)
            return editor;
        if (!context.CanPrompt)
            throw new CliFailureException("there is no terminal for an editor. Set EDITOR to a command that changes the file.", ExitCodes.Usage);
        if (OperatingSystem.IsWindows())
            return "notepad";
        var folders = (context.GetVariable("PATH") ?? "").Split(':');
        return Array.Find(DefaultEditors, name => Array.Exists(folders, folder => File.Exists($"{folder}/{name}"))) ?? "vi";
    }

    /// <summary>Returns the editor's exit code.</summary>
    /// <param name="editor">As in Git, the command can contain arguments, such as <c>code --wait</c>.</param>
    internal static async Task<int> RunAsync(string editor, string file, CancellationToken cancellationToken)
    {
        using var process = Process.Start(OperatingSystem.IsWindows()
            ? new ProcessStartInfo("cmd.exe", $"/s /c \"{editor} \"{file}\"\"")
            : new ProcessStartInfo("/bin/sh", ["-c", editor + " \"$1\"", "sh", file]))!;
        await process.WaitForExitAsync(cancellationToken);
        return process.ExitCode;
    }
}
