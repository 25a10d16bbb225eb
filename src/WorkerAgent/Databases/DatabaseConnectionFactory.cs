using System.Data.Common;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Databases.Connector;
using Cavra.Actors.WorkerAgent.Execution;
using MySqlConnector;
using Npgsql;

namespace Cavra.Actors.WorkerAgent.Databases;

/// <summary>Opens a step's connections as one user. None is pooled, so none outlives the step's credential lease.</summary>
internal sealed class DatabaseConnectionFactory(StepExecution step, DatabaseLogin login, DatabaseRoute route) : IAsyncDisposable
{
    private readonly PlannedDatabase _database = step.Planned!.Database!;
    private NpgsqlDataSource? _postgres;
    private string? _certificateProblem;

    internal string User => ReadCredential(login.Credential + ".username") ?? login.User;

    /// <summary>Whether the step has leased this user's credential.</summary>
    internal bool HasCredential => ReadCredential(login.Credential) is not null;

    internal bool VerifiesServer => Options.Tls >= TlsMode.VerifyCa;

    private SqlUrlOptions Options => field ??= SqlUrlOptions.Parse(_database.Url, _database.IsPostgres, out _)! switch
    {
        { Tls: < TlsMode.VerifyCa } options when _database.CertificateAuthority is not null => options with { Tls = TlsMode.VerifyFull },
        var options => options,
    };

    // The drivers do not know the server's name, so they only require TLS, and IsTrusted verifies the certificate.
    private SqlStepRequest Request => new()
    {
        DatabaseUrl = new(_database.Url),
        Options = VerifiesServer ? Options with { Tls = TlsMode.Require } : Options,
        Statements = [],
        IsReadOnly = !_database.CanWrite,
    };

    // Without a password, Npgsql would use one from the worker's own environment.
    private string Password => ReadCredential(login.Credential) is { Length: > 0 } password ? password
        : throw new StepStartException(StepReason.CredentialError, $"the credential {login.Credential} is empty");

    /// <exception cref="StepStartException">The server cannot be reached or refuses the login.</exception>
    internal async Task<NpgsqlConnection> OpenPostgresAsync(CancellationToken cancellationToken)
    {
        var connection = CreatePostgresConnection();
        await OpenAsync(connection, () => connection.OpenAsync(cancellationToken));
        await OpenAsync(connection, () => PostgresSession.EnableDisconnectCheckAsync(connection, cancellationToken));
        return connection;
    }

    /// <exception cref="StepStartException">The server cannot be reached or refuses the login.</exception>
    internal async Task<SqlSession> OpenSessionAsync(Action<string> writeNotice, CancellationToken cancellationToken)
    {
        var postgres = _database.IsPostgres ? CreatePostgresConnection() : null;
        SqlSession session = postgres is not null
            ? new PostgresSession(Request, postgres) { WriteNotice = writeNotice }
            : new MySqlSession(Request, CreateMySqlConnection()) { WriteNotice = writeNotice };
        await OpenAsync(session, () => session.OpenAsync(_database.IsPostgres ? null : step.Timeout, cancellationToken));
        if (postgres is not null)
            await OpenAsync(session, () => PostgresSession.EnableDisconnectCheckAsync(postgres, cancellationToken));
        else
            await CheckSqlModeAsync(session, cancellationToken);
        return session;
    }

    /// <summary>Opens a session whose row counts omit the rows that a statement has left as they were.</summary>
    /// <exception cref="StepStartException">The server cannot be reached or refuses the login.</exception>
    internal async Task<MySqlSession> OpenMySqlAsync(CancellationToken cancellationToken)
    {
        var session = new MySqlSession(Request, CreateMySqlConnection(countsOnlyChanges: true)) { WriteNotice = _ => { } };
        await OpenAsync(session, () => session.OpenAsync(step.Timeout, cancellationToken));
        await CheckSqlModeAsync(session, cancellationToken);
        return session;
    }

    public ValueTask DisposeAsync() => _postgres?.DisposeAsync() ?? ValueTask.CompletedTask;

    /// <summary>Refuses a connection on which the typed SQL means something other than what was planned.</summary>
    private async Task CheckSqlModeAsync(SqlSession session, CancellationToken cancellationToken)
    {
        ImmutableArray<PlannedStep> steps = SqlScript.IsPrecheck(step.Command) ? [step.Planned!, .. step.LaterSteps] : [step.Planned!];
        var texts = steps.Where(each => each is { Undo: null, Database.HasRewrittenQuotes: true } && each.Database.Name == _database.Name)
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
            $"the SQL escapes a quote with a backslash, but {_database.Name} has the SQL mode {conflict}. Write the quote twice instead");
    }

    private async Task OpenAsync(IAsyncDisposable connection, Func<Task> open)
    {
        try
        {
            await open();
        }
        catch (Exception error) when (error is DbException or IOException or SocketException or AuthenticationException or TimeoutException
            or NotSupportedException or OperationCanceledException)
        {
            await connection.DisposeAsync();
            if (error is OperationCanceledException)
                throw;
            var reason = _certificateProblem ?? route.TunnelError ?? (error as PostgresException)?.MessageText ?? error.GetBaseException().Message;
            throw new StepStartException(
                error is DbException { SqlState: ['2', '8', ..] } ? StepReason.CredentialError : StepReason.Unreachable,
                $"cannot connect to the database {_database.Name} at {_database.Endpoint} as {User}: {reason}{SuggestPlainText(error)}");
        }
    }

    // Neither driver has a code for a server without TLS. It is a failure that the driver raises itself, without a cause.
    private string SuggestPlainText(Exception error)
    {
        var mayLackTls = Options.Tls == TlsMode.Require && route.TunnelError is null && error is DbException { InnerException: null, SqlState: null };
        return mayLackTls
            ? $" (if the server has no TLS, turn it on, or put sslmode=disable in the URL with `cavra db edit {_database.Name} --url URL`)"
            : "";
    }

    private string? ReadCredential(string id) =>
        step.Credentials.FirstOrDefault(file => file.Id == id) is { } found ? Encoding.UTF8.GetString(found.Content.Span).TrimEnd('\r', '\n') : null;

    private NpgsqlConnection CreatePostgresConnection() => (_postgres ??= CreatePostgresSource()).CreateConnection();

    private NpgsqlDataSource CreatePostgresSource()
    {
        var settings = PostgresSession.CreateSettings(Request);
        settings.Host = route.Host;
        settings.Username = User;
        settings.Password = Password;
        settings.GssEncryptionMode = GssEncryptionMode.Disable;
        return new NpgsqlDataSourceBuilder(settings.ConnectionString) { Name = "database-step" }
            .ConfigureTypeLoading(types => types.EnableTypeLoading(false))
            // A span would record the server's error messages.
            .ConfigureTracing(tracing => tracing.ConfigureCommandFilter(_ => false).ConfigureBatchFilter(_ => false))
            .UseSslClientAuthenticationOptionsCallback(tls =>
            {
                tls.TargetHost = _database.ToHost().Address;
                tls.ClientCertificates = null;
                tls.ClientCertificateContext = null;
                tls.RemoteCertificateValidationCallback = (_, certificate, chain, _) => IsTrusted(certificate, chain);
            })
            .Build();
    }

    private MySqlConnection CreateMySqlConnection(bool countsOnlyChanges = false)
    {
        var settings = MySqlSession.CreateSettings(Request);
        settings.Server = route.SocketPath ?? route.Host;
        settings.ConnectionProtocol = route.SocketPath is null ? MySqlConnectionProtocol.Sockets : MySqlConnectionProtocol.UnixSocket;
        settings.UserID = User;
        settings.Password = Password;
        settings.UseAffectedRows = countsOnlyChanges;
        settings.ServerRedirectionMode = MySqlServerRedirectionMode.Disabled;
        return new(settings.ConnectionString) { RemoteCertificateValidationCallback = (_, certificate, chain, _) => IsTrusted(certificate, chain) };
    }

    private bool IsTrusted(X509Certificate? certificate, X509Chain? received)
    {
        if (!VerifiesServer)
            return true;
        using var chain = new X509Chain();
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.DisableCertificateDownloads = true;
        chain.ChainPolicy.ApplicationPolicy.Add(new("1.3.6.1.5.5.7.3.1", "serverAuth"));
        chain.ChainPolicy.ExtraStore.AddRange(received?.ChainPolicy.ExtraStore ?? []);
        if (_database.CertificateAuthority is { } pem)
        {
            chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            chain.ChainPolicy.CustomTrustStore.ImportFromPem(pem);
        }

        var name = _database.ToHost().Address;
        _certificateProblem = certificate is not X509Certificate2 leaf || !chain.Build(leaf)
            ? $"its certificate is not trusted ({string.Join(", ", chain.ChainStatus.Select(status => status.Status))}). Set its CA with --ca-file"
            : Options.Tls == TlsMode.VerifyFull && !leaf.MatchesHostname(name) ? $"its certificate is not for {name}" : null;
        return _certificateProblem is null;
    }
}
