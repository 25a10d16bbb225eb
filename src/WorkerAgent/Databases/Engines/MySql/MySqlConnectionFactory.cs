using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines.MySql;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Databases.Engines.MySql.Rows;
using Cavra.Actors.WorkerAgent.Databases.Rows;
using Cavra.Actors.WorkerAgent.Execution;
using MySqlConnector;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.MySql;

internal sealed class MySqlConnectionFactory(StepExecution step, DatabaseLogin login, DatabaseRoute route)
    : DatabaseConnectionFactory(step, login, route)
{
    internal override async Task<SqlSession> OpenSessionAsync(Action<string> writeNotice, CancellationToken cancellationToken) =>
        await ConnectAsync(writeNotice, countsOnlyChanges: Database.IsWrapped, cancellationToken);

    internal override IRowSession CreateRowSession(RowSessionOptions options, TimeProvider time, CancellationToken cancellationToken) =>
        new MySqlRowSession(token => ConnectAsync(_ => { }, countsOnlyChanges: true, token), time, cancellationToken)
        {
            TransactionTimeout = options.Timeout,
            MaxResultRows = options.MaxResultRows,
            RefusesUnseenCascades = options.RefusesUnseenCascades,
        };

    /// <param name="countsOnlyChanges">Whether row counts omit the rows that a statement has left as they were.</param>
    private async Task<MySqlSession> ConnectAsync(Action<string> writeNotice, bool countsOnlyChanges, CancellationToken cancellationToken)
    {
        var session = new MySqlSession(Request, CreateConnection(countsOnlyChanges)) { WriteNotice = writeNotice, IsWrapped = Database.IsWrapped };
        await OpenAsync(session, () => session.OpenAsync(Step.Timeout, cancellationToken));
        await CheckSqlModeAsync(session, cancellationToken);
        return session;
    }

    /// <summary>Refuses a connection on which the typed SQL means something other than what was planned.</summary>
    private async Task CheckSqlModeAsync(SqlSession session, CancellationToken cancellationToken)
    {
        ImmutableArray<PlannedStep> steps = SqlScript.IsPrecheck(Step.Command) ? [Step.Planned!, .. Step.LaterSteps] : [Step.Planned!];
        var texts = steps.Where(each => each is { Undo: null, Database.HasRewrittenQuotes: true } && each.Database.Name == Database.Name)
            .SelectMany(each => each.Command.Argv.Take(1).Concat(each.Rollback?.Command.Argv.Take(1) ?? [])).ToList();
        if (texts.Count == 0)
            return;

        var mode = "";
        await OpenAsync(session, async () => mode = (await session.QueryAsync(new("SELECT @@SESSION.sql_mode", []), cancellationToken))[0]);
        if (texts.Select(text => MySqlQuotes.FindConflict(text, mode)).FirstOrDefault(found => found is not null) is not { } conflict)
            return;

        await session.DisposeAsync();
        throw new StepStartException(
            StepReason.ExpectationFailed,
            $"the SQL escapes a quote with a backslash, but {Database.Name} has the SQL mode {conflict}. Write the quote twice instead");
    }

    private MySqlConnection CreateConnection(bool countsOnlyChanges)
    {
        var settings = MySqlSession.CreateSettings(Request);
        settings.Server = Route.SocketPath ?? Route.Host;
        settings.ConnectionProtocol = Route.SocketPath is null ? MySqlConnectionProtocol.Sockets : MySqlConnectionProtocol.UnixSocket;
        settings.UserID = User;
        settings.Password = Password;
        settings.UseAffectedRows = countsOnlyChanges;
        settings.ServerRedirectionMode = MySqlServerRedirectionMode.Disabled;
        return new(settings.ConnectionString) { RemoteCertificateValidationCallback = (_, certificate, chain, _) => IsTrusted(certificate, chain) };
    }
}
