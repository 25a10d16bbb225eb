using Cavra.Actors.Hosts.Scripts;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.FileEdits;

/// <summary>Builds the shell script for a <see cref="FileEditCommand"/> from the plan alone, so that a login certificate covers the patch.</summary>
public static class FileEditScript
{
    public const int MaxFileBytes = 1024 * 1024;

    /// <summary>The exit code of a script that failed without changing anything.</summary>
    public const int UnchangedExitCode = 65;

    /// <summary>The exit code if the step's user cannot open the file.</summary>
    public const int DeniedExitCode = 77;

    public static StepCommand Build(FileEditCommand edit)
    {
        var script = string.Create(CultureInfo.InvariantCulture, $"""
            subject_kind={edit.Kind.ToWireName()} subject={ShellQuoting.QuoteAlways(edit.Path)} label={ShellQuoting.QuoteAlways(edit.Subject)}
            max_bytes={MaxFileBytes} unchanged_code={UnchangedExitCode} denied_code={DeniedExitCode}
            {(edit.Action == FileEditAction.Open ? HostScriptLibrary.Load("files", "text", "open", "access-files") + "main" : BuildChange(edit))}
            """);
        return new() { Argv = [script], Shell = true };
    }

    private static string BuildChange(FileEditCommand edit)
    {
        var script = new StringBuilder($"opened_version={edit.Version} opened_source={ShellQuoting.QuoteAlways(edit.Source ?? "")}\n");
        script.Append(HostScriptLibrary.Load("files", "text", "mounts", "edit"));
        var patch = FilePatch.Parse(edit.Patch)!;
        AppendFunction(script, "patch_lines", patch, edit.IsLatin1);
        if (edit.Action == FileEditAction.Revert)
            AppendFunction(script, "reverse_lines", FilePatch.Parse(patch.FormatReversed())!, edit.IsLatin1);
        return script.Append(edit.Action.ToWireName()).ToString();
    }

    private static void AppendFunction(StringBuilder script, string name, FilePatch patch, bool isLatin1)
    {
        script.Append(name).Append("() {\n");
        var position = 0;
        foreach (var hunk in patch.Hunks)
        {
            script.Append(CultureInfo.InvariantCulture, $"keep_lines {hunk.OldStart - position}\n");
            position = hunk.OldStart + hunk.OldLines.Length;
            foreach (var (sign, text, _) in hunk.Lines)
            {
                script.Append(sign switch { '-' => "remove_line ", '+' => "add_line ", _ => "keep_line " });
                script.AppendJoin(' ', SecretPlaceholders.Pattern.Split(text).Select(part => Quote(part, isLatin1))).Append('\n');
            }
        }

        script.Append("}\n");
    }

    /// <summary>The script travels as UTF-8, so the host produces other bytes itself.</summary>
    private static string Quote(string text, bool isLatin1)
    {
        // The empty quotes keep a line from looking like one of ConnectorLaunch's markers.
        if (!isLatin1 || Ascii.IsValid(text))
            return ShellQuoting.QuoteAlways(text).Replace("#cavra-", "#''cavra-", StringComparison.Ordinal);
        var bytes = string.Concat(text.TrimEnd('\n').Select(c => "\\" + Convert.ToString((int)c, 8)));
        return $"\"$(printf '{bytes}'){(text.EndsWith('\n') ? "\n" : "")}\"";
    }
}
