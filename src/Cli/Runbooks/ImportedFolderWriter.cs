using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Importers;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>Writes the files produced by a multi-job import, such as an AWX export, and prints the next steps.</summary>
internal static class ImportedFolderWriter
{
    internal static int WriteFilesAndPrintNextSteps(CliContext context, string path, ImportedFolder imported, string? target, string? id)
    {
        if (id is not null)
            throw new CliFailureException("--id cannot be used with an AWX export, because each runbook is named after its AWX template.", ExitCodes.Usage);
        if (target is null)
            throw new CliFailureException(
                $"importing {path} creates {imported.Files.Count} files. Specify a directory with --out FOLDER.", ExitCodes.Usage);
        var folder = Path.GetFullPath(target, context.CurrentDirectory);
        // Check for conflicts before writing anything, because a partial import would block the next attempt.
        if (imported.Files.FirstOrDefault(f => Path.Exists(Path.Combine(folder, f.Name))) is { } conflict)
            throw new CliFailureException(
                $"cannot write {Path.Combine(target, conflict.Name)}: the file already exists. Choose another directory.", ExitCodes.Usage);
        try
        {
            Directory.CreateDirectory(folder);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliFailureException($"cannot write {target}: {e.Message}", ExitCodes.Usage);
        }

        foreach (var file in imported.Files) RunbookImportCommand.WriteNewFile(context, Path.Combine(target, file.Name), file.Text);
        RunbookImportCommand.PrintMissingParts(context, path, imported.MissingParts);
        if (imported.MissingParts.Count(m => m.IsOpenPoint) is > 0 and var openCount)
            context.Error.WriteLine(
                $"{path}: {openCount} of the items listed above affect{(openCount == 1 ? "s" : "")} how the runbooks run. "
                + "In each runbook, resolve and delete the entries under "
                    + $"{ImportOpenPoints.Field} before you save it.");
        context.Out.WriteLine(
            TerminalTextEscaper.EscapeLine($"{imported.Files.Count} files written to {target}. Next, run these commands in that directory:"));
        foreach (var nextCommand in imported.NextCommands) context.Out.WriteLine(TerminalTextEscaper.EscapeLine($"  {nextCommand}"));
        return imported.MissingParts.Count == 0 ? ExitCodes.Ok : RunbookImportCommand.PartialImportExitCode;
    }
}
