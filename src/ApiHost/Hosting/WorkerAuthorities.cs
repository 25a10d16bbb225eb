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
internal sealed class WorkerAuthorities(ApiSettings settings) : IDisposable
{
    private ImmutableArray<WorkerAuthority> _all = [];
    private LoadedCertificate? _port;
    private SealedRow? _copied;

    /// <summary>The CA that signs new worker certificates.</summary>
    public WorkerAuthority Signing => _all[0];

    /// <summary>The certificates of all CAs, in PEM format. Workers use them to verify the worker port's certificate.</summary>
    public string Trusted { get; private set; } = "";

    /// <summary>The worker port's server certificate and the CAs that the port trusts for client certificates.</summary>
    public LoadedCertificate Port => _port ?? throw new InvalidOperationException("the worker CA has not been loaded yet");

    /// <summary>
    /// Loads the CAs from the database, creating one if none exists. Imports the CA that an earlier release stored in the data directory,
    /// and issues certificates for local workers.
    /// </summary>
    /// <exception cref="SealedValueException">This server does not have the key that decrypts the CAs.</exception>
    public async Task Open(SealedValues values, TimeProvider time)
    {
        using var former = WorkerAuthority.Load(settings.Data);
        while (true)
        {
            var rows = await values.All(SealedKind.WorkerAuthority, CancellationToken.None);
            Take(values, rows);
            if (former is null ? _all.Length > 0 : _all.Any(a => a.CertificatePem == former.CertificatePem)) break;
            using var made = former is null ? WorkerAuthority.Create(time.GetUtcNow()) : null;
            using var exported = SecretBuffer.Create(WorkerAuthority.ExportLimit);
            exported.Shorten((former ?? made)!.Export(exported.GetSpan()));
            // If two servers append a CA concurrently, only one succeeds. The other reloads the CAs in the next iteration.
            await values.Append(SealedKind.WorkerAuthority, exported.Memory, rows);
        }

        // Keep the CA that signed this port's previous certificate, because workers enrolled at this server trust that CA.
        _port = AgentTls.Issue(PortAuthority(), settings.AgentAddress, settings.AgentNames, Trusted);
        Write();
        DevelopmentFiles.WriteWorkers(settings, this, time);
    }

    /// <summary>Loads any CAs that other servers have added since the last load.</summary>
    public async Task Refresh(SealedValues values, CancellationToken cancellationToken)
    {
        var (before, copied) = (_all.Length, _copied);
        Take(values, await values.All(SealedKind.WorkerAuthority, cancellationToken));
        if (_all.Length == before && copied?.KeyId == _copied?.KeyId) return;
        var trusted = new X509Certificate2Collection();
        trusted.ImportFromPem(Trusted);
        _port = Port with { Authorities = trusted };
        Write();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var authority in _all) authority.Dispose();
    }

    private void Take(SealedValues values, IReadOnlyList<SealedRow> rows)
    {
        foreach (var row in rows)
        {
            using var exported = values.Open(row);
            var authority = WorkerAuthority.Import(exported.GetSpan());
            if (_all.Any(a => a.CertificatePem == authority.CertificatePem)) authority.Dispose();
            else _all = _all.Add(authority);
        }

        _copied = rows.Count > 0 ? rows[0] : null;
        Trusted = string.Concat(_all.Select(a => a.CertificatePem));
    }

    private WorkerAuthority PortAuthority()
    {
        if (!File.Exists(settings.Data.WorkerAuthorityCertificate)) return Signing;
        try
        {
            using var before = X509Certificate2.CreateFromPem(File.ReadAllText(settings.Data.WorkerAuthorityCertificate));
            return _all.FirstOrDefault(a => a.CertificatePem == before.ExportCertificatePem() + "\n") ?? Signing;
        }
        catch (CryptographicException)
        {
            // The file does not contain a valid certificate and will be overwritten.
            return Signing;
        }
    }

    // Writes the CA files for `cavra worker enroll` and for workers on this machine. The CA of the worker port must stay first in the file.
    private void Write()
    {
        var port = PortAuthority().CertificatePem;
        PrivateFile.Write(settings.Data.WorkerAuthorityCertificate, port + string.Concat(_all.Select(a => a.CertificatePem).Where(c => c != port)));
        if (_copied is { } row) SealedCopy.Write(settings.Data.SealedWorkerAuthority, row, settings.KeyFile);
    }
}
