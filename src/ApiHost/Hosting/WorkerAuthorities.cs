using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Silo.Workers;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>
/// The worker CAs of an installation that has none of its operator's: sealed in the database, the same at all hosts. There are several where hosts
/// had one each before they became one installation: the first signs new workers, and the workers of all are let in.
/// </summary>
internal sealed class WorkerAuthorities(ApiSettings settings) : IDisposable
{
    private ImmutableArray<WorkerAuthority> _all = [];
    private LoadedCertificate? _port;
    private SealedRow? _copied;

    /// <summary>The one that signs.</summary>
    public WorkerAuthority Signing => _all[0];

    /// <summary>PEM of all of them, by which workers trust the agent ports.</summary>
    public string Trusted { get; private set; } = "";

    /// <summary>What the agent port shows and whom it lets in.</summary>
    public LoadedCertificate Port => _port ?? throw new InvalidOperationException("the worker CA has not been loaded yet");

    /// <summary>
    /// Reads them; makes one when there is none, and adds the one that an earlier release kept in the data directory. Local workers get certificates.
    /// </summary>
    /// <exception cref="SealedValueException">This host lacks the key that opens them.</exception>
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
            // Of two hosts that store one at once, the second one looks again.
            await values.Append(SealedKind.WorkerAuthority, exported.Memory, rows);
        }

        // Workers that were enrolled at this host trust the CA that its port had before.
        _port = AgentTls.Issue(PortAuthority(), settings.AgentAddress, settings.AgentNames, Trusted);
        Write();
        DevelopmentFiles.WriteWorkers(settings, this, time);
    }

    /// <summary>Learns the CAs that further hosts brought since.</summary>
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
            // No certificate any more: it is written anew.
            return Signing;
        }
    }

    // For `cavra worker enroll` and the workers of this machine. The port's CA stays the first one of the file.
    private void Write()
    {
        var port = PortAuthority().CertificatePem;
        PrivateFile.Write(settings.Data.WorkerAuthorityCertificate, port + string.Concat(_all.Select(a => a.CertificatePem).Where(c => c != port)));
        if (_copied is { } row) SealedCopy.Write(settings.Data.SealedWorkerAuthority, row, settings.KeyFile);
    }
}
