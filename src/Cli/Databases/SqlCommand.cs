using System.CommandLine;
using Cavra.Actors.Cli.Approvals;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Copying;
using Cavra.Actors.Cli.Investigations;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Databases;

/// <summary>Implements <c>cavra sql</c>, which runs SQL in a database of the inventory and prints the rows.</summary>
internal sealed class SqlCommand
{
    private readonly Argument<string> _database = DatabaseCommands.Resource.CreateNameArgument();
    private readonly Argument<string?> _sql = new("SQL") { Description = "Statements to run (default: standard input)", Arity = ArgumentArity.ZeroOrOne };
    private readonly Option<string?> _text = new("-c") { Hidden = true };
    private readonly Option<string?> _file = new("--file", "-f") { Description = "File with the statements to run", HelpName = "FILE" };
    private readonly Option<string?> _reason = new("--reason", "-r") { Description = "Reason to show to approvers", HelpName = "TEXT" };
    private readonly Option<string?> _timeout = new("--timeout") { Description = "Timeout, such as 5m (default: 30s, or 1h for a change)", HelpName = "TIME" };
    private readonly Option<string?> _rollback = new("--rollback") { Description = "SQL that rolls back the change (default: auto, if the database allows previews)", HelpName = "SQL" };
    private readonly Option<string?> _noRollback = new("--no-rollback") { Description = "Reason why the change has no rollback", HelpName = "TEXT" };
    private readonly Option<bool> _noDiff = new("--no-diff") { Description = "Show approvers no preview, and change whichever rows match" };
    private readonly Option<int?> _maxRows = new("--max-rows") { Description = "Commit nothing if more rows than this change", HelpName = "N" };
    private readonly Option<bool> _expanded = new("--expanded", "-x") { Description = "Print one value per line" };
    private readonly Option<bool> _detach = new("--detach") { Description = "Show the preview, and do not wait for the approval" };
    private readonly Option<string?> _environment = EnvironmentProfileSelector.CreateOption("that of the database");
    private readonly SqlSecretOptions _secrets = new();

    private readonly Option<string?> _ticket = new("--ticket", "-t")
    {
        Description = $"Ticket whose investigation records the SQL (default: {InvestigationResolver.TicketVariableName}, the investigation that you have joined, or none)",
        HelpName = "ID",
    };

    internal static Command Create(CliContext context)
    {
        var sql = new SqlCommand();
        var command = new Command("sql", "Query or change a database\nRows go to standard output. Ctrl-C stops the statement on the server.")
        {
            sql._database, sql._sql, sql._text, sql._file, sql._ticket, sql._environment, sql._reason, sql._timeout, sql._rollback, sql._noRollback,
            sql._noDiff, sql._maxRows, sql._secrets.Typed, sql._secrets.Files, sql._expanded, sql._detach, SqlResultPrinter.CreateCsvOption(),
        };
        command.Validators.Add(result =>
        {
            if (result.GetResult(sql._sql) is { Tokens: [{ Value: ['-', _, ..] word }] } && !word.Any(char.IsWhiteSpace))
                result.AddError($"Unknown option {word}.");
        });
        return command.WithApiHandler(context, "operator", sql.ExecuteAsync);
    }

    private async Task<int> ExecuteAsync(ApiCommandContext call)
    {
        var (sql, path) = await ReadSqlAsync(call);
        if (sql.Trim() == @"\?")
        {
            call.Printer.WriteLines(SqlBackslashTranslator.Help);
            return ExitCodes.Ok;
        }

        if (SqlBackslashTranslator.ReadExpanded(sql, current: false) is not null)
            throw new CliFailureException(@"\x needs a query on the next line. You can also pass --expanded.", ExitCodes.Usage);
        var import = SqlImportCommand.Parse(sql);
        if (import is { File: null } && (path == "-" || (path is not null && import.ReadsScriptInput)))
            throw new CliFailureException(@"the rows cannot be part of the script. Save them to a file, and use \copy ... FROM 'FILE'.", ExitCodes.Usage);

        sql = import?.Sql ?? sql;
        await using var file = import is null ? null : await import.OpenAsync(call, call.Context);
        var ticket = call.GetValue(_ticket) ?? call.Context.GetVariable(InvestigationResolver.TicketVariableName);
        var submitter = new SqlSubmitter(call.GetValue(_database), ticket, call.GetValue(_environment))
        {
            Reason = call.GetValue(_reason),
            Timeout = call.GetValue(_timeout),
            Rollback = call.GetValue(_rollback),
            NoRollback = call.GetValue(_noRollback),
            DeclinesDiff = call.GetValue(_noDiff),
            IsPrivate = path is not null,
            MaxRows = call.GetValue(_maxRows),
            Secrets = await _secrets.UploadAsync(call, path),
            ImportFile = file,
        };
        if (SqlExportCommand.Parse(sql) is { } export)
            return await export.RunAsync(call, download => submitter.StartAsync(call, [export.Sql], download), call.GetValue(_detach));

        var isExpanded = call.GetValue(_expanded) || SqlBackslashTranslator.IsExpanded(sql);
        var run = await submitter.StartAsync(call, [sql]);
        if (call.GetValue(_detach))
            return await SubmittedRequestPrinter.PrintAsync(call, run);
        var exitCode = await SqlRunWatcher.WatchAsync(call, run, isExpanded);
        // A run that has not completed can be retried. Its values expire on their own.
        if (exitCode == ExitCodes.Ok && submitter.Secrets is { } secrets)
            await new ChunkClient(call).DiscardAsync(ChunkClient.GetUploadPath(secrets.Id));
        if (exitCode == ExitCodes.Ok && submitter.Upload is { } upload)
            await upload.ReleaseAsync(call);
        return exitCode;
    }

    /// <summary>Returns the SQL, and the path that it was read from, if any.</summary>
    private async Task<(string Sql, string? Path)> ReadSqlAsync(ApiCommandContext call)
    {
        var text = call.GetValue(_sql) ?? call.GetValue(_text);
        var path = call.GetValue(_file);
        if (new[] { call.GetValue(_sql), call.GetValue(_text), path }.Count(source => source is not null) > 1)
            throw new CliFailureException("specify the SQL only once: as an argument, or with --file.", ExitCodes.Usage);
        if (text == "-" || path is not null || (text is null && !call.Context.CanPrompt))
        {
            path ??= "-";
            text = await UserTextFileReader.ReadTextAsync(call.Context, path, AdHocCommand.MaxSqlLength, "1 MiB", call.CancellationToken);
            text = text.Replace("\r\n", "\n", StringComparison.Ordinal);
        }

        return !string.IsNullOrWhiteSpace(text) ? (text, path) : throw new CliFailureException(
            $"specify the SQL as an argument, with --file or on standard input. To list the tables: {CliExecutable.Name} sql {ShellQuoting.Quote(call.GetValue(_database))} '\\dt'",
            ExitCodes.Usage);
    }
}
