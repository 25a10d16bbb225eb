using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Copying;
using Cavra.Actors.Cli.Investigations;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Cli.Wrap.Calls;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks.Databases.Engines;

namespace Cavra.Actors.Cli.Databases;

/// <summary>Starts SQL in a database. Several texts become one run with one approval.</summary>
internal sealed class SqlSubmitter(string database, string? ticket, string? environment)
{
    private SqlEngine? _engine;

    internal string? Reason { get; init; }

    internal string? Timeout { get; init; }

    /// <summary>The SQL that undoes the first text.</summary>
    internal string? Rollback { get; init; }

    internal string? NoRollback { get; init; }

    internal bool DeclinesDiff { get; init; }

    /// <summary>Whether the SQL comes from a file or from standard input, and so can contain data.</summary>
    internal bool IsPrivate { get; init; }

    internal int? MaxRows { get; init; }

    /// <summary>The uploaded secret values of the first text.</summary>
    internal Actors.Databases.SqlSecrets? Secrets { get; init; }

    /// <summary>The file that the only text imports.</summary>
    internal ImportRows? ImportFile { get; init; }

    /// <summary>The server's copy of that file, once the run has started.</summary>
    internal PreparedUpload? Upload { get; private set; }

    internal static SqlEngine GetEngine(string? name) => SqlEngines.FindByScheme(name ?? "") ?? SqlEngines.Default;

    internal async Task<CommandRequest> CreateRequestAsync(ApiCommandContext call, IReadOnlyList<string> texts)
    {
        var commands = await SplitIntoStepsAsync(call, texts);
        if ((call.Printer.IsJson || call.Printer.IsCsv) && commands is [var only] && SqlBackslashTranslator.IsDescription(only))
            commands = [SqlBackslashTranslator.SelectColumns(only, await GetEngineAsync(call))];
        return new()
        {
            Database = database,
            Command = commands[0],
            Then = commands.Count > 1 ? [.. commands.Skip(1).Select(CreateFollowUp)] : null,
            TicketId = ticket ?? await FindTicketAsync(call),
            Environment = environment,
            Reason = Reason,
            Timeout = Timeout,
            Rollback = Rollback,
            NoRollback = NoRollback,
            MaxRows = MaxRows,
            Diff = !DeclinesDiff,
            Private = IsPrivate ? true : null,
        };
    }

    /// <param name="download">The request's field of that name, if the SQL is an export.</param>
    internal async Task<SessionView> StartAsync(ApiCommandContext call, IReadOnlyList<string> texts, ApiValue? download = null)
    {
        var request = await CreateRequestAsync(call, texts);
        if (download is { } file)
            request.Set("download", file);
        if (Secrets is not null)
            request.Secrets = new() { Id = Secrets.Id, Size = Secrets.Size, Digest = Secrets.Digest, Names = [.. Secrets.Names] };
        if (ImportFile is not null)
            Upload = await SqlImportCommand.UploadAsync(call, ImportFile, request, new(request.TicketId, environment));
        // Most queries end within the wait, which saves opening an event stream. An export would only wait for its approval.
        var preferences = (download is null ? "wait=1, " : "") + Wire.CommandStreamNames.AttendedPreference;
        var run = await OwnCommandGuard.StartAsync(call, request, request.TicketId, key => PostAsync(call, request, key, preferences));
        TicketNotice.Print(call, run);
        return run;
    }

    private static async Task<SessionView> PostAsync(ApiCommandContext call, CommandRequest request, string key, string preferences)
    {
        var start = new ApiCall(HttpMethod.Post, call.Client.Commands.Path)
        {
            Body = request.ToContent(),
            IdempotencyKey = key,
            Prefer = preferences,
        };
        // After Ctrl-C, the response is still needed to cancel the run.
        using var abandon = new CancellationTokenSource();
        await using var registration = call.CancellationToken.Register(() => abandon.CancelAfter(SqlRunWatcher.CancelTimeout));
        return await call.Api.SendAsync<SessionView>(start, abandon.Token);
    }

    private CommandRequestThenItem CreateFollowUp(string sql) =>
        new() { Database = database, Command = sql, Timeout = Timeout, NoRollback = NoRollback, MaxRows = MaxRows };

    private async Task<SqlEngine> GetEngineAsync(ApiCommandContext call) =>
        _engine ??= GetEngine((await call.Client.Databases[database].GetAsync(call.CancellationToken)).Engine);

    /// <summary>Asks the server for the database's engine only if the answer matters.</summary>
    private async Task<IReadOnlyList<string>> SplitIntoStepsAsync(ApiCommandContext call, IReadOnlyList<string> texts)
    {
        if (Rollback is not null || MaxRows is not null || Secrets is not null || ImportFile is not null)
            return texts;
        if (SqlEngines.All.All(engine => texts.SelectMany(engine.Prompt.SplitIntoSteps).Count() == texts.Count))
            return texts;
        return [.. texts.SelectMany((await GetEngineAsync(call)).Prompt.SplitIntoSteps)];
    }

    /// <summary>Returns the ticket of the only investigation that the user has joined in the database's environment, if any.</summary>
    private async Task<string?> FindTicketAsync(ApiCommandContext call)
    {
        if ((await call.Client.Investigations.GetAsync(new() { State = "open", Limit = 1 }, call.CancellationToken)).Items.Count == 0)
            return null;
        var found = await call.Client.Databases.ListAsync(call.CancellationToken)
            .FirstOrDefaultAsync(candidate => candidate.Name == database, call.CancellationToken);
        return found is null ? null : (await InvestigationResolver.FindOnlyJoinedAsync(call, found.Environment))?.TicketId;
    }
}
