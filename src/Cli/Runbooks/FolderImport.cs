using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Importers;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>Writes the files produced by a multi-job import, such as an AWX export, and prints the next steps.</summary>
internal static class FolderImport
{
    internal static int Save(CliContext context, string path, ImportedFolder made, string? target, string? id)
    {
        if (id is not null)
            throw new CliFailureException("--id cannot be used with an AWX export, whose runbooks are named after their templates.", ExitCodes.Usage);
        if (target is null)
            throw new CliFailureException(
                $"importing {path} creates {made.Files.Count} files. Specify a directory with --out FOLDER.", ExitCodes.Usage);
        var folder = Path.GetFullPath(target, context.CurrentDirectory);
        // Check for conflicts before writing anything, because a partial import would block the next attempt.
        if (made.Files.FirstOrDefault(f => Path.Exists(Path.Combine(folder, f.Name))) is { } there)
            throw new CliFailureException($"cannot write {Path.Combine(target, there.Name)}: it exists. Choose another directory.", ExitCodes.Usage);
        try
        {
            Directory.CreateDirectory(folder);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliFailureException($"cannot write {target}: {e.Message}", ExitCodes.Usage);
        }

        foreach (var file in made.Files) RunbookImport.Save(context, Path.Combine(target, file.Name), file.Text);
        RunbookImport.List(context, path, made.Missing);
        if (made.Missing.Count(m => m.IsOpen) is > 0 and var open)
            context.Error.WriteLine(
                $"{path}: {open} of these items affect{(open == 1 ? "s" : "")} what runs. In each runbook, resolve and delete the entries under "
                    + $"{OpenPoint.Field} before you save it.");
        context.Out.WriteLine(SafeText.Line($"{made.Files.Count} files written to {target}. Next, run these commands in that directory:"));
        foreach (var next in made.Next) context.Out.WriteLine(SafeText.Line($"  {next}"));
        return made.Missing.Count == 0 ? ExitCodes.Ok : RunbookImport.PartsMissing;
    }
}
