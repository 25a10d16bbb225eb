using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Installation.Keys;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Workers;

/// <summary>
/// Reports certificate expiry in metrics and logs, for this server's certificates and for those that workers present when they connect.
/// </summary>
public sealed partial class CertificateExpiryMonitor : IWorkerCertificateMonitor
{
    // Stop tracking a certificate that has not been presented for this long: the worker is gone or uses a new certificate.
    private static readonly TimeSpan WorkerEntryLifetime = TimeSpan.FromHours(1);
    private readonly ConcurrentDictionary<string, (X509Certificate2 Certificate, long At)> _workers = new(StringComparer.Ordinal);
    private readonly CertificateFileMonitor[] _files;
    private readonly Func<LoadedCertificate>? _getIssuedCertificate;
    private readonly ILogger _log;

    /// <summary>Creates the certificate expiry gauges.</summary>
    /// <param name="files">The certificates that are loaded from files.</param>
    /// <param name="log">Receives renewal messages and expiry warnings.</param>
    /// <param name="getIssuedCertificate">Returns the worker port's certificate if the built-in CA issued it at startup.</param>
    public CertificateExpiryMonitor(Meter meter, IEnumerable<CertificateFileMonitor> files, ILogger<CertificateExpiryMonitor> log,
        Func<LoadedCertificate>? getIssuedCertificate = null)
    {
        (_files, _log, _getIssuedCertificate) = ([.. files], log, getIssuedCertificate);
        foreach (var file in _files) file.OnNotification = LogCertificateUpdate;
        meter.CreateObservableGauge("certificate_expires_in_seconds", () => MeasureCertificates(c => (c.NotAfter - DateTime.Now).TotalSeconds),
            description: "Time until a certificate expires. Each certificate is identified as 'agent_port' (the worker port), 'cluster' or a worker ID");
        meter.CreateObservableGauge("certificate_lifetime_seconds", () => MeasureCertificates(c => (c.NotAfter - c.NotBefore).TotalSeconds),
            description: "Total validity period of a certificate");
    }

    /// <inheritdoc/>
    public void RecordCertificate(string worker, X509Certificate2 certificate) => _workers[worker] = (certificate, Environment.TickCount64);

    private IEnumerable<Measurement<double>> MeasureCertificates(Func<X509Certificate2, double> selector)
    {
        foreach (var (worker, seen) in _workers)
        {
            if (Environment.TickCount64 - seen.At > WorkerEntryLifetime.TotalMilliseconds) _workers.TryRemove(worker, out _);
        }

        var serverCertificates = _files.Select(f => (f.Name, f.Current.Certificate));
        if (_getIssuedCertificate is not null) serverCertificates = serverCertificates.Append(("agent_port", _getIssuedCertificate().Certificate));
        return serverCertificates.Concat(_workers.Select(w => (w.Key, w.Value.Certificate)))
            .Select(c => new Measurement<double>(selector(c.Item2), new KeyValuePair<string, object?>("certificate", c.Item1)));
    }

    private void LogCertificateUpdate(CertificateNotification update)
    {
        if (update.IsWarning) LogCertificateWarning(update.Text);
        else LogCertificateRenewed(update.Text);
    }

    [LoggerMessage(5421, LogLevel.Information, "{News}")]
    private partial void LogCertificateRenewed(string news);

    [LoggerMessage(5422, LogLevel.Warning, "{News}")]
    private partial void LogCertificateWarning(string news);
}
