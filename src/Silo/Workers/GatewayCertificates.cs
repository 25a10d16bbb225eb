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

    private readonly ClusterTlsConfigurator _cluster;
    private readonly WorkerGatewaySettings _settings;
    private readonly SemaphoreSlim _refreshLock = new(1, 1);
    private volatile LoadedCertificate? _issued;
    private long _refreshedAt;

    /// <summary>Loads the configured worker TLS files, if any.</summary>
    /// <exception cref="SettingException">The configured files are unusable, or one CA signs both workers and cluster members.</exception>
    public GatewayCertificates(ClusterTlsConfigurator cluster, WorkerGatewaySettings settings)
    {
        (_cluster, _settings, Files) = (cluster, settings, settings.Tls?.LoadCertificates());
        if (Files?.Current.Authorities.Any(cluster.Files.Current.Authorities.Contains) != true) return;
        Dispose();
        throw new SettingException(
            ServerSettingTable.WorkerTlsAuthority.VariableName,
            $"contains a CA that is also in {SiloSettingTable.ClusterAuthority.VariableName}, so every worker would be a cluster member. Use separate CAs");
    }

    /// <summary>The configured files, or null if the installation's own CA is used.</summary>
    public CertificateFileMonitor? Files { get; }

    /// <summary>The certificate that is presented to workers. Null until an API host has created the installation's worker CA.</summary>
    private LoadedCertificate? WorkerFacingCertificate => Files?.Current ?? _issued;

    public bool IsClusterMember(X509Certificate2 certificate) => _cluster.Files.Current.IsPeerTrusted(certificate, usageOid: null);

    public bool IsWorker(X509Certificate2 certificate) =>
        WorkerFacingCertificate?.IsPeerTrusted(certificate, WorkerCertificateAuthority.ClientAuthOid) == true
            && WorkerCertificateSubject.FromCertificate(certificate) is not null;

    public TlsOptions CreateTlsOptions() => new()
    {
        LocalServerCertificateSelector = (_, name) =>
            ((name == ClusterTlsConfigurator.ServerName ? null : WorkerFacingCertificate) ?? _cluster.Files.Current).Certificate,
        RemoteCertificateMode = RemoteCertificateMode.RequireCertificate,
        RemoteCertificateValidation = (certificate, _, _) => IsClusterMember(certificate) || IsWorker(certificate),
    };

    /// <summary>Loads the installation's own worker CAs before a handshake, unless files are configured or the last load is recent.</summary>
    public async Task RefreshWorkerAuthoritiesAsync(SealedValueService values, ILogger log)
    {
        if (Files is not null || IsRecentlyRefreshed()) return;
        using var timeout = new CancellationTokenSource(RefreshTimeout);
        try
        {
            await _refreshLock.WaitAsync(timeout.Token);
            try
            {
                if (!IsRecentlyRefreshed())
                    IssueGatewayCertificate(values, await values.ListByKindAsync(SealedValueKinds.WorkerAuthority, timeout.Token));
            }
            finally
            {
                _refreshLock.Release();
            }
        }
        catch (Exception e) when (e is OperationCanceledException or SealedValueException || TransientErrorDetector.IsTransient(e))
        {
            // The handshake continues with the CAs from the last load, so cluster members can always connect.
            LogRefreshFailed(log, e.Message);
        }
    }

    public void Dispose()
    {
        Files?.Dispose();
        _refreshLock.Dispose();
    }

    private bool IsRecentlyRefreshed() =>
        _issued is not null && TimeProvider.System.GetElapsedTime(Volatile.Read(ref _refreshedAt)) < RefreshInterval;

    private void IssueGatewayCertificate(SealedValueService values, IReadOnlyList<SealedRow> rows)
    {
        if (rows.Count == 0) return;
        var trusted = string.Concat(rows.Select(row =>
        {
            using var authority = OpenAuthority(values, row);
            return authority.CertificatePem;
        }));
        // The first CA signs new workers, and every enrolled worker trusts it.
        using var signing = OpenAuthority(values, rows[0]);
        _issued = WorkerTlsFiles.IssueServerCertificate(signing, _settings.Address, _settings.Names, trusted);
        Volatile.Write(ref _refreshedAt, TimeProvider.System.GetTimestamp());
    }

    private static WorkerCertificateAuthority OpenAuthority(SealedValueService values, SealedRow row)
    {
        using var exported = values.DecryptRow(row);
        return WorkerCertificateAuthority.ImportWithPrivateKey(exported.GetSpan());
    }

    [LoggerMessage(9306, LogLevel.Warning, "Could not load the worker CA for the gateway: {Problem}")]
    private static partial void LogRefreshFailed(ILogger logger, string problem);
}
