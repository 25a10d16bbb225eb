using System.CommandLine;
using System.Text.RegularExpressions;
using System.Xml;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Importers;
using Cavra.Actors.Importers.Ansible;
using Cavra.Actors.Importers.Awx;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>Implements <c>cavra runbook import</c>, which converts a Rundeck, Ansible or AWX file to a runbook offline.</summary>
internal static class RunbookImportCommand
{
    internal const int PartialImportExitCode = 3;

    internal static Command Create(CliContext context)
    {
        var file = new Argument<string>("FILE")
        {
            Description = "File to convert: a Rundeck job (YAML or XML), an Ansible playbook, a list of `ansible` commands, or the output of "
                + "`awx export`",
        };
        var id = new Option<string?>("--id") { Description = "Runbook ID (default: generated from the title)", HelpName = "rb-..." };
        var target = new Option<string?>("--out")
        {
            Description = "Output file, or output directory for an AWX export (default: standard output)",
            HelpName = "FILE",
        };
        var connector = new Option<string?>("--connector") { Description = "Run an Ansible playbook unchanged instead of converting its tasks" };
        connector.AcceptOnlyFromAmong("ansible");
        var command = new Command("import",
            "Convert a Rundeck, Ansible or AWX file to a runbook\n"
                + "This command does not connect to a server. Anything that cannot be converted is listed on standard error.\n"
                + "Exit codes: 0 (fully imported), 1 (import failed), 2 (usage error), 3 (partially imported).") { file, id, target, connector };
        if (!ManagedCliLauncher.IsManagedProcess) return command.DelegateToManagedCli();
        command.SetAction(parsed =>
        {
            var path = parsed.GetValue(file)!;
            var runbookId = RunbookIds.Normalize(parsed.GetValue(id));
            if (runbookId is not null && !RunbookIdRegex.IsMatch(runbookId))
                throw new CliFailureException(
                    $"{runbookId} is not a valid runbook ID. Use letters, digits, dots, dashes or underscores.", ExitCodes.Usage);
            var text = ReadSourceFile(context, path);
            var location = parsed.GetValue(connector) is null ? null : LocatePlaybook(context.CurrentDirectory, path, parsed.GetValue(target));
            if (location is null
                && TranslateImportErrors(path, () => AwxExportImporter.ImportIfExport(path, text, context.Time.GetUtcNow())) is { } folder)
                return ImportedFolderWriter.WriteFilesAndPrintNextSteps(context, path, folder, parsed.GetValue(target), runbookId);
            var imported = TranslateImportErrors(path, () => ImportedRunbook.FromSourceFile(path, text, runbookId, location));
            if (parsed.GetValue(target) is { } name)
                WriteNewFile(context, name, imported.Text);
            else
                context.Out.Write(context.IsTerminal ? TerminalTextEscaper.EscapeMultiline(imported.Text) : imported.Text);
            PrintNotes(context, path, imported);
            return imported.MissingParts.Count == 0 ? ExitCodes.Ok : PartialImportExitCode;
        });
        return command;
    }

    /// <summary>
    /// Finds the directory that Ansible runs in: the nearest one with an <c>ansible.cfg</c> between the playbook and the current directory,
    /// or else the playbook's own.
    /// </summary>
    private static PlaybookLocation LocatePlaybook(string currentDirectory, string path, string? output)
    {
        var playbook = Path.GetFullPath(path, currentDirectory);
        var (own, top) = (Path.GetDirectoryName(playbook)!, Path.TrimEndingDirectorySeparator(currentDirectory) + Path.DirectorySeparatorChar);
        var candidate = own;
        while (!File.Exists(Path.Combine(candidate, "ansible.cfg")) && candidate.StartsWith(top, StringComparison.Ordinal))
            candidate = Path.GetDirectoryName(candidate)!;
        var folder = File.Exists(Path.Combine(candidate, "ansible.cfg")) ? candidate : own;
        var runbookDirectory = output is null ? currentDirectory : Path.GetDirectoryName(Path.GetFullPath(output, currentDirectory));
        return new(
            Path.GetRelativePath(runbookDirectory ?? currentDirectory, folder).Replace(Path.DirectorySeparatorChar, '/'),
            Path.GetRelativePath(folder, playbook).Replace(Path.DirectorySeparatorChar, '/'));
    }

    private static void PrintNotes(CliContext context, string path, ImportedRunbook imported)
    {
        if (imported.IsConvertedPlaybook)
            context.Error.WriteLine(TerminalTextEscaper.EscapeLine(
                $"{path}: to run this playbook unchanged instead of converting its tasks, import it with --connector ansible."));
        PrintMissingParts(context, path, imported.MissingParts);
        if (imported.MissingParts.Count(m => m.IsOpenPoint) is > 0 and var openCount)
            context.Error.WriteLine(
                $"{path}: {openCount} of the items listed above affect{(openCount == 1 ? "s" : "")} how the runbook runs. "
                + "Fix each problem listed under "
                    + $"{ImportOpenPoints.Field} and delete its entry before you save the runbook.");
        foreach (var referencedJob in imported.UsedRunbookIds)
            context.Error.WriteLine($"{path}: refers to another job, {referencedJob}, which was not checked. Import and save that job first.");
    }

    /// <summary>Prints the parts that could not be imported to standard error.</summary>
    internal static void PrintMissingParts(CliContext context, string path, IEnumerable<MissingPart> missing)
    {
        foreach (var part in missing)
            context.Error.WriteLine(TerminalTextEscaper.EscapeLine($"{path}:{part.Line}: not imported: {part.Description}; hint: {part.Workaround}"));
    }

    private static T TranslateImportErrors<T>(string path, Func<T> import)
    {
        try
        {
            return import();
        }
        catch (ImportException e)
        {
            throw new CliFailureException($"{e.Code}: {path}{(e.Line > 0 ? $":{e.Line}" : "")}: {e.Message}");
        }
    }

    private static string ReadSourceFile(CliContext context, string path)
    {
        try
        {
            using var input = File.OpenRead(Path.GetFullPath(path, context.CurrentDirectory));
            // Read one byte past the limit to detect oversized input, even from a stream that has no length.
            var bytes = new byte[ImportedRunbook.MaxBytes + 1];
            var count = input.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
            return count <= ImportedRunbook.MaxBytes ? Decode(path, bytes[..count])
                : throw new CliFailureException($"{ImportException.TooLarge}: {path} is larger than {ImportedRunbook.MaxBytes >> 20} MiB");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliFailureException($"cannot read {path}: {e.Message}", ExitCodes.Usage);
        }
    }

    /// <summary>Only XML can declare an encoding other than Unicode.</summary>
    private static string Decode(string path, byte[] bytes)
    {
        var name = ReadDeclaredEncoding(bytes);
        if (name is null || name.StartsWith("utf-", StringComparison.OrdinalIgnoreCase)) return UserTextFileReader.Decode(path, bytes);
        try
        {
            Encoding.RegisterProvider(CodePagesEncodingProvider.Instance);
            return Encoding.GetEncoding(name, EncoderFallback.ExceptionFallback, DecoderFallback.ExceptionFallback).GetString(bytes);
        }
        catch (ArgumentException)
        {
            throw new CliFailureException(
                $"{path}:1: the file declares the encoding {name} but is not valid in that encoding. Save it as UTF-8 and try "
                    + "again.", ExitCodes.Usage);
        }
    }

    private static string? ReadDeclaredEncoding(byte[] bytes)
    {
        if (!bytes.AsSpan().StartsWith("<?xml"u8)) return null;
        try
        {
            using var reader = XmlReader.Create(new StringReader(TextFileDecoder.DecodeLossy(bytes)));
            return reader.Read() ? reader.GetAttribute("encoding") : null;
        }
        catch (XmlException)
        {
            // The importer reports the error with its line.
            return null;
        }
    }

    internal static void WriteNewFile(CliContext context, string name, string text)
    {
        try
        {
            // Never overwrite an existing runbook, which the user may have edited.
            using var output = new FileStream(Path.GetFullPath(name, context.CurrentDirectory), FileMode.CreateNew);
            output.Write(Encoding.UTF8.GetBytes(text));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliFailureException($"cannot write {name}: {e.Message}", ExitCodes.Usage);
        }
    }

    private static BoundedRegex RunbookIdRegex => field ??= new(
        @"\Arb-[A-Za-z0-9][A-Za-z0-9._-]{0,123}\z", RegexOptions.ExplicitCapture, limitMs: 30_000);
}
