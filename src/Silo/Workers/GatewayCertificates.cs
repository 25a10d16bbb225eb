using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Application.Operations;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.Logging;
using Orleans.Connections.Security;

namespace Cavra.Actors.Silo.Workers;

/// <summary>
/// The certificates of a gateway that accepts workers. Cluster members get the cluster certificate. Workers get a certificate from the worker CA,
/// as on the worker port, so they need no trust in the cluster CA.
/// </summary>
internal sealed partial class GatewayCertificates : IDisposable
{
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan RefreshTimeout = TimeSpan.FromSeconds(2);

    private readonly ClusterCertificates _cluster;
    private readonly WorkerGatewaySettings _settings;
    private readonly SemaphoreSlim _refreshing = new(1, 1);
    private volatile LoadedCertificate? _issued;
    private long _refreshedAt;

    /// <summary>Loads the configured worker TLS files, if any.</summary>
    /// <exception cref="SettingException">The configured files are unusable, or one CA signs both workers and cluster members.</exception>
    public GatewayCertificates(ClusterCertificates cluster, WorkerGatewaySettings settings)
    {
        (_cluster, _settings, Files) = (cluster, settings, settings.Tls?.Open());
        if (Files?.Current.Authorities.Any(cluster.Files.Current.Authorities.Contains) != true) return;
        Dispose();
        throw new SettingException(
            ServerSettingTable.AgentAuthority.Variable,
            $"contains a CA that is also in {SettingTable.ClusterAuthority.Variable}, so every worker would be a cluster member. Use separate CAs");
    }

    /// <summary>The configured files, or null if the installation's own CA is used.</summary>
    public CertificateFiles? Files { get; }

    /// <summary>The certificate that is presented to workers. Null until an API host has created the installation's worker CA.</summary>
    private LoadedCertificate? ForWorkers => Files?.Current ?? _issued;

    public bool IsClusterMember(X509Certificate2 certificate) => _cluster.Files.Current.Signed(certificate, usage: null);

    public bool IsWorker(X509Certificate2 certificate) =>
        ForWorkers?.Signed(certificate, WorkerAuthority.ClientUse) == true && WorkerCertificate.Read(certificate) is not null;

    public TlsOptions CreateTlsOptions() => new()
    {
        LocalServerCertificateSelector = (_, name) => ((name == ClusterCertificates.ServerName ? null : ForWorkers) ?? _cluster.Files.Current).Own,
        RemoteCertificateMode = RemoteCertificateMode.RequireCertificate,
        RemoteCertificateValidation = (certificate, _, _) => IsClusterMember(certificate) || IsWorker(certificate),
    };

    /// <summary>Loads the installation's own worker CAs before a handshake, unless files are configured or the last load is recent.</summary>
    public async Task RefreshAsync(SealedValues values, ILogger log)
    {
        if (Files is not null || IsFresh()) return;
        using var timeout = new CancellationTokenSource(RefreshTimeout);
        try
        {
            await _refreshing.WaitAsync(timeout.Token);
            try
            {
                if (!IsFresh()) Issue(values, await values.All(SealedKind.WorkerAuthority, timeout.Token));
            }
            finally
            {
                _refreshing.Release();
            }
        }
        catch (Exception e) when (e is OperationCanceledException or SealedValueException || Outage.Is(e))
        {
            // The handshake continues with the CAs from the last load, so cluster members can always connect.
            LogRefreshFailed(log, e.Message);
        }
    }

    public void Dispose()
    {
        Files?.Dispose();
        _refreshing.Dispose();
    }

    private bool IsFresh() => _issued is not null && TimeProvider.System.GetElapsedTime(Volatile.Read(ref _refreshedAt)) < RefreshInterval;

    private void Issue(SealedValues values, IReadOnlyList<SealedRow> rows)
    {
        if (rows.Count == 0) return;
        var trusted = string.Concat(rows.Select(row =>
        {
            using var authority = OpenAuthority(values, row);
            return authority.CertificatePem;
        }));
        // The first CA signs new workers, and every enrolled worker trusts it.
        using var signing = OpenAuthority(values, rows[0]);
        _issued = AgentTls.Issue(signing, _settings.Address, _settings.Names, trusted);
        Volatile.Write(ref _refreshedAt, TimeProvider.System.GetTimestamp());
    }

    private static WorkerAuthority OpenAuthority(SealedValues values, SealedRow row)
    {
        using var exported = values.Open(row);
        return WorkerAuthority.Import(exported.GetSpan());
    }

    [LoggerMessage(9306, LogLevel.Warning, "Could not load the worker CA for the gateway: {Problem}")]
    private static partial void LogRefreshFailed(ILogger logger, string problem);
}
