using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Silo.Workers;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>
/// Manages the built-in worker CAs, which are used when the operator does not supply a CA. The CAs are stored encrypted in the database and
/// shared by all servers.
/// </summary>
/// <remarks>
/// There are several CAs if servers that each had their own CA were merged into one instance. The first CA signs new worker certificates.
/// Certificates from any of the CAs are accepted.
/// </remarks>
internal sealed class WorkerCertificateAuthorityStore(ApiSettings settings) : IDisposable
{
    private ImmutableArray<WorkerCertificateAuthority> _authorities = [];
    private LoadedCertificate? _portCertificate;
    private SealedRow? _signingCaRow;

    /// <summary>The CA that signs new worker certificates.</summary>
    public WorkerCertificateAuthority SigningAuthority => _authorities[0];

    /// <summary>The certificates of all CAs, in PEM format. Workers use them to verify the worker port's certificate.</summary>
    public string TrustBundlePem { get; private set; } = "";

    /// <summary>The worker port's server certificate and the CAs that the port trusts for client certificates.</summary>
    public LoadedCertificate PortCertificate => _portCertificate ?? throw new InvalidOperationException("the worker CA has not been loaded yet");

    /// <summary>
    /// Loads the CAs from the database, creating one if none exists. Imports the CA that an earlier release stored in the data directory,
    /// and issues certificates for local workers.
    /// </summary>
    /// <exception cref="SealedValueException">This server does not have the key that decrypts the CAs.</exception>
    public async Task LoadOrCreateAsync(SealedValueService values, TimeProvider time)
    {
        using var legacyAuthority = WorkerCertificateAuthority.LoadLegacyCa(settings.Data);
        while (true)
        {
            var rows = await values.ListByKindAsync(SealedValueKinds.WorkerAuthority, CancellationToken.None);
            ImportAuthorities(values, rows);
            if (legacyAuthority is null ? _authorities.Length > 0 : _authorities.Any(a => a.CertificatePem == legacyAuthority.CertificatePem)) break;
            using var newAuthority = legacyAuthority is null ? WorkerCertificateAuthority.Create(time.GetUtcNow()) : null;
            using var exported = SecretBuffer.Create(WorkerCertificateAuthority.MaxExportBytes);
            exported.Truncate((legacyAuthority ?? newAuthority)!.ExportWithPrivateKey(exported.GetSpan()));
            // If two servers append a CA concurrently, only one succeeds. The other reloads the CAs in the next iteration.
            await values.TryAppendVersionAsync(SealedValueKinds.WorkerAuthority, exported.Memory, rows);
        }

        // Keep the CA that signed this port's previous certificate, because workers enrolled at this server trust that CA.
        _portCertificate = WorkerTlsFiles.IssueServerCertificate(
            GetPortIssuingAuthority(), settings.WorkerPortAddress, settings.WorkerPortHostNames, TrustBundlePem);
        WriteAuthorityFiles();
        DevelopmentFileWriter.WriteWorkerCertificates(settings, this, time);
    }

    /// <summary>Loads any CAs that other servers have added since the last load.</summary>
    public async Task ReloadAuthoritiesAsync(SealedValueService values, CancellationToken cancellationToken)
    {
        var (previousCount, previousRow) = (_authorities.Length, _signingCaRow);
        ImportAuthorities(values, await values.ListByKindAsync(SealedValueKinds.WorkerAuthority, cancellationToken));
        if (_authorities.Length == previousCount && previousRow?.KeyId == _signingCaRow?.KeyId) return;
        var trusted = new X509Certificate2Collection();
        trusted.ImportFromPem(TrustBundlePem);
        _portCertificate = PortCertificate with { Authorities = trusted };
        WriteAuthorityFiles();
    }

    /// <summary>Replaces the worker port's certificate once half of its lifetime has passed.</summary>
    public void RenewPortCertificateIfDue(DateTimeOffset now)
    {
        if (_portCertificate?.IsRenewalDue(now) != true) return;
        _portCertificate = WorkerTlsFiles.IssueServerCertificate(
            GetPortIssuingAuthority(), settings.WorkerPortAddress, settings.WorkerPortHostNames, TrustBundlePem);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var authority in _authorities) authority.Dispose();
    }

    private void ImportAuthorities(SealedValueService values, IReadOnlyList<SealedRow> rows)
    {
        foreach (var row in rows)
        {
            using var exported = values.DecryptRow(row);
            var authority = WorkerCertificateAuthority.ImportWithPrivateKey(exported.GetSpan());
            if (_authorities.Any(a => a.CertificatePem == authority.CertificatePem)) authority.Dispose();
            else _authorities = _authorities.Add(authority);
        }

        _signingCaRow = rows.Count > 0 ? rows[0] : null;
        TrustBundlePem = string.Concat(_authorities.Select(a => a.CertificatePem));
    }

    private WorkerCertificateAuthority GetPortIssuingAuthority()
    {
        if (!File.Exists(settings.Data.WorkerCaCertificateFile)) return SigningAuthority;
        try
        {
            using var previous = X509Certificate2.CreateFromPem(File.ReadAllText(settings.Data.WorkerCaCertificateFile));
            return _authorities.FirstOrDefault(a => a.CertificatePem == previous.ExportCertificatePem() + "\n") ?? SigningAuthority;
        }
        catch (CryptographicException)
        {
            // The file does not contain a valid certificate and will be overwritten.
            return SigningAuthority;
        }
    }

    // Writes the CA files for `cavra worker enroll` and for workers on this machine. The CA of the worker port must stay first in the file.
    private void WriteAuthorityFiles()
    {
        var portCaPem = GetPortIssuingAuthority().CertificatePem;
        PrivateFile.WriteAtomically(
            settings.Data.WorkerCaCertificateFile, portCaPem + string.Concat(_authorities.Select(a => a.CertificatePem).Where(c => c != portCaPem)));
        if (_signingCaRow is { } row) SealedRowFile.Write(settings.Data.SealedWorkerCaFile, row, settings.KeyFile);
    }
}
