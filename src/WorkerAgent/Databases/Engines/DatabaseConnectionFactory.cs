using System.Data.Common;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Databases.Rows;
using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Databases.Engines;

/// <summary>Opens a step's connections as one user. None is pooled, so none outlives the step's credential lease.</summary>
internal abstract class DatabaseConnectionFactory(StepExecution step, DatabaseLogin login, DatabaseRoute route) : IAsyncDisposable
{
    private string? _certificateProblem;

    internal string User => ReadCredential(login.Credential + ".username") ?? login.User;

    /// <summary>Whether the step has leased this user's credential.</summary>
    internal bool HasCredential => ReadCredential(login.Credential) is not null;

    internal bool VerifiesServer => Options.Tls >= TlsMode.VerifyCa;

    /// <summary>The password in the memory of its lease.</summary>
    internal ReadOnlyMemory<byte> PasswordBytes => step.Credentials.First(file => file.Id == login.Credential).Content.TrimEnd("\r\n"u8);

    protected StepExecution Step => step;

    protected DatabaseRoute Route => route;

    protected PlannedDatabase Database => step.Planned!.Database!;

    internal SqlUrlOptions Options => field ??= SqlUrlOptions.Parse(Database.Url, Database.GetEngine(), out _)! switch
    {
        { Tls: < TlsMode.VerifyCa } options when Database.CertificateAuthority is not null => options with { Tls = TlsMode.VerifyFull },
        var options => options,
    };

    // The drivers do not know the server's name, so they only require TLS, and IsTrusted verifies the certificate.
    protected SqlStepRequest Request => new()
    {
        DatabaseUrl = new(Database.Url),
        Options = VerifiesServer ? Options with { Tls = TlsMode.Require } : Options,
        Statements = [],
        IsReadOnly = !Database.CanWrite,
    };

    // Without a password, a client library could use one from the worker's own environment.
    protected string Password => ReadCredential(login.Credential) is { Length: > 0 } password ? password
        : throw new StepStartException(StepReason.CredentialError, $"the credential {login.Credential} is empty");

    /// <exception cref="StepStartException">The server cannot be reached or refuses the login.</exception>
    internal abstract Task<SqlSession> OpenSessionAsync(Action<string> writeNotice, CancellationToken cancellationToken);

    /// <summary>Planning asks for one only if the engine's <see cref="RowChangeRules"/> accept the SQL.</summary>
    internal virtual IRowSession CreateRowSession(RowSessionOptions options, TimeProvider time, CancellationToken cancellationToken) =>
        throw new StepStartException(StepReason.SandboxError, $"this worker cannot preview or save the rows of {Database.Name}");

    public virtual ValueTask DisposeAsync() => ValueTask.CompletedTask;

    protected async Task OpenAsync(IAsyncDisposable connection, Func<Task> open)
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
            var reason = _certificateProblem ?? route.TunnelError ?? SqlErrorReporter.GetMessage(error);
            throw new StepStartException(
                error is DbException { SqlState: ['2', '8', ..] } ? StepReason.CredentialError : StepReason.Unreachable,
                $"cannot connect to the database {Database.Name} at {Database.FormatEndpoint()} as {User}: {reason}{SuggestPlainText(error)}");
        }
    }

    // Neither driver has a code for a server without TLS. It is a failure that the driver raises itself, without a cause.
    private string SuggestPlainText(Exception error)
    {
        var mayLackTls = Options.Tls == TlsMode.Require && route.TunnelError is null && error is DbException { InnerException: null, SqlState: null };
        return mayLackTls
            ? $" (if the server has no TLS, turn it on, or put sslmode=disable in the URL with `cavra db edit {Database.Name} --url URL`)"
            : "";
    }

    private string? ReadCredential(string id) =>
        step.Credentials.FirstOrDefault(file => file.Id == id) is { } found ? Encoding.UTF8.GetString(found.Content.Span).TrimEnd('\r', '\n') : null;

    protected bool IsTrusted(X509Certificate? certificate, X509Chain? received)
    {
        if (!VerifiesServer)
            return true;
        using var chain = new X509Chain();
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.DisableCertificateDownloads = true;
        chain.ChainPolicy.ApplicationPolicy.Add(new("1.3.6.1.5.5.7.3.1", "serverAuth"));
        chain.ChainPolicy.ExtraStore.AddRange(received?.ChainPolicy.ExtraStore ?? []);
        if (Database.CertificateAuthority is { } pem)
        {
            chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            chain.ChainPolicy.CustomTrustStore.ImportFromPem(pem);
        }

        var name = Database.ToHost().Address;
        _certificateProblem = certificate is not X509Certificate2 leaf || !chain.Build(leaf)
            ? $"its certificate is not trusted ({string.Join(", ", chain.ChainStatus.Select(status => status.Status))}). Set its CA with --ca-file"
            : Options.Tls == TlsMode.VerifyFull && !leaf.MatchesHostname(name) ? $"its certificate is not for {name}" : null;
        return _certificateProblem is null;
    }
}
