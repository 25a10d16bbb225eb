using System.Text.RegularExpressions;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Copying;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Runbooks.Databases.Imports;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Databases;

/// <summary>psql's <c>\copy ... FROM FILE</c>, which becomes <c>COPY ... FROM STDIN</c> with an upload.</summary>
/// <param name="Sql">The whole script, with the statement that psql would send.</param>
/// <param name="File">Null for standard input.</param>
internal sealed partial record SqlImportCommand(string Sql, string? File)
{
    /// <summary>Whether psql would read the rows from wherever the script comes from.</summary>
    internal bool ReadsScriptInput { get; private init; }

    /// <summary>Returns null if the script imports nothing.</summary>
    /// <exception cref="CliFailureException">The import is not supported.</exception>
    internal static SqlImportCommand? Parse(string text)
    {
        if (!text.Contains("copy", StringComparison.OrdinalIgnoreCase))
            return null;

        var terms = new SqlTerms(text, SqlEngines.Default);
        var commands = Enumerable.Range(0, terms.Words.Length).Where(i => terms.Words[i].StartsWith(@"\copy", StringComparison.Ordinal)).ToList();
        if (!commands.Exists(position => CommandRegex().IsMatch(terms.GetTextFrom(position))))
            return SqlScript.SplitText(text, SqlEngines.Default).Any(IsImport) ? new(text, null) { ReadsScriptInput = true } : null;
        if (commands is not [var only])
            throw CreateUsageError(@"a script can have only one \copy.");
        if (only > 0 && terms.Words[only - 1] is not (";" or ['\\', ..]))
            throw CreateUsageError(@"the statement before \copy must end with a semicolon.");

        var command = terms.GetTextFrom(only);
        return Translate(text[..^command.Length], command);
    }

    /// <summary>Stores the file on the server, unless policy refuses the request, and adds it to the request.</summary>
    internal static async Task<PreparedUpload> UploadAsync(ApiCommandContext call, ImportRows rows, ApiRequest request, CommandSubmitter submitter)
    {
        var fields = new CommandOfHandRequest();
        request.CopyTo(fields);
        rows.Content.Position = 0;
        var upload = await UploadSource.StoreAsync(call, rows.Content, fields, submitter, new() { ["path"] = Sessions.FileCopy.ImportPath }, rows.Name);
        fields.CopyTo(request);
        return upload;
    }

    /// <param name="console">Has the caller's standard input.</param>
    internal async Task<ImportRows> OpenAsync(ApiCommandContext call, CliContext console)
    {
        if (File is not null)
            return new(UploadSource.Open(call, SqlExportCommand.ExpandHome(console, File)), Path.GetFileName(File));
        if (!console.HasPipedInput())
            throw CreateUsageError("the rows must come from a file or a pipe.");

        // An approval is bound to the size and the hash, which are known only at the end.
        var copy = PrivateFile.CreateTemporary(Path.GetTempPath());
        await using var input = console.OpenInput();
        var buffer = new byte[64 * 1024];
        while (copy.Length <= Sessions.FileCopy.MaxBytes && await input.ReadAsync(buffer, call.CancellationToken) is > 0 and var length)
            await copy.WriteAsync(buffer.AsMemory(0, length), call.CancellationToken);

        copy.Position = 0;
        if (copy.Length <= Sessions.FileCopy.MaxBytes)
            return new(copy, ImportRows.InputName);
        await copy.DisposeAsync();
        throw CliFailureException.WithCode(ApiError.FileTooLarge, "standard input is larger than 1 GiB. Split it.");
    }

    private static SqlImportCommand Translate(string before, string command)
    {
        var match = CommandRegex().Match(command);
        var keyword = match.Groups["bare"].Value.ToLowerInvariant();
        var start = $"COPY {match.Groups["target"].Value.Trim()} FROM STDIN";
        var rest = command[match.Length..].TrimEnd().TrimEnd(';');
        // In a script, the command ends with its line. After `psql -c`, its options can continue.
        var options = IsImport(start + rest) ? rest : rest.Split('\n')[0];
        var statement = start + options.TrimEnd().TrimEnd(';');
        if (keyword == "program" || !IsImport(statement))
            throw CreateUsageError(@"Cavra does not support this form of \copy.");

        var file = match.Groups["bare"].Success ? match.Groups["bare"].Value : match.Groups["quoted"].Value.Replace("''", "'", StringComparison.Ordinal);
        var isInput = keyword is "stdin" or "pstdin" || file == Sessions.FileCopy.ImportPath;
        var after = rest[options.Length..];
        var sql = before + (after.Length == 0 ? statement : SqlScript.JoinTexts([statement]) + after);
        return new(sql, isInput ? null : file) { ReadsScriptInput = keyword == "stdin" };
    }

    private static bool IsImport(string statement) => SqlEngines.All.Any(engine => SqlImport.Parse(statement, engine) is not null);

    private static CliFailureException CreateUsageError(string problem) => new($"{problem} {SqlImport.Usage}", ExitCodes.Usage);

    [GeneratedRegex(
        """\A\\copy\s+(?<target>("[^"]*"|`[^`]*`|[\w.$])+\s*(\(("[^"]*"|[^()"])*\))?)\s*\bfrom\b\s*('(?<quoted>([^']|'')*)'|(?<bare>[^\s;']+))""",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking, Timeout.Infinite)]
    private static partial Regex CommandRegex();
}
