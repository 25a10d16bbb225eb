using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.WorkerAgent.Databases.Engines.Postgres.Rows;
using Cavra.Actors.WorkerAgent.Databases.Imports;
using Cavra.Actors.WorkerAgent.Databases.Rows;
using Cavra.Actors.WorkerAgent.Execution;
using Npgsql;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres;

internal sealed class PostgresConnectionFactory(StepExecution step, DatabaseLogin login, DatabaseRoute route)
    : DatabaseConnectionFactory(step, login, route)
{
    private NpgsqlDataSource? _source;

    internal override async Task<SqlSession> OpenSessionAsync(Action<string> writeNotice, CancellationToken cancellationToken)
    {
        var connection = CreateConnection();
        var session = new PostgresSession(Request, connection) { WriteNotice = writeNotice };
        await OpenAsync(session, () => session.OpenAsync(null, cancellationToken));
        await OpenAsync(session, () => PostgresSession.EnableDisconnectCheckAsync(connection, cancellationToken));
        return session;
    }

    internal override IRowSession CreateRowSession(RowSessionOptions options, TimeProvider time, CancellationToken cancellationToken) =>
        new RowChangeSession(OpenConnectionAsync, time, cancellationToken)
        {
            StatementTimeout = options.Timeout,
            IsHurried = options.IsHurried,
            MaxResultRows = options.MaxResultRows,
            OpenImport = import => ImportFile.ForStep(Step, import),
        };

    public override async ValueTask DisposeAsync()
    {
        await (_source?.DisposeAsync() ?? ValueTask.CompletedTask);
        await base.DisposeAsync();
    }

    private async Task<NpgsqlConnection> OpenConnectionAsync(CancellationToken cancellationToken)
    {
        var connection = CreateConnection();
        await OpenAsync(connection, () => connection.OpenAsync(cancellationToken));
        await OpenAsync(connection, () => PostgresSession.EnableDisconnectCheckAsync(connection, cancellationToken));
        return connection;
    }

    private NpgsqlConnection CreateConnection() => (_source ??= CreateSource()).CreateConnection();

    private NpgsqlDataSource CreateSource()
    {
        var settings = PostgresSession.CreateSettings(Request);
        settings.Host = Route.Host;
        settings.Username = User;
        settings.Password = Password;
        settings.GssEncryptionMode = GssEncryptionMode.Disable;
        return new NpgsqlDataSourceBuilder(settings.ConnectionString) { Name = "database-step" }
            .ConfigureTypeLoading(types => types.EnableTypeLoading(false))
            // A span would record the server's error messages.
            .ConfigureTracing(tracing => tracing.ConfigureCommandFilter(_ => false).ConfigureBatchFilter(_ => false))
            .UseSslClientAuthenticationOptionsCallback(tls =>
            {
                tls.TargetHost = Database.ToHost().Address;
                tls.ClientCertificates = null;
                tls.ClientCertificateContext = null;
                tls.RemoteCertificateValidationCallback = (_, certificate, chain, _) => IsTrusted(certificate, chain);
            })
            .Build();
    }
}
