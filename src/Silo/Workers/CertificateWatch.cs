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
public sealed partial class CertificateWatch : IWorkerCertificateWatch
{
    // Stop tracking a certificate that has not been presented for this long: the worker is gone or uses a new certificate.
    private static readonly TimeSpan Forgotten = TimeSpan.FromHours(1);
    private readonly ConcurrentDictionary<string, (X509Certificate2 Certificate, long At)> _workers = new(StringComparer.Ordinal);
    private readonly CertificateFiles[] _files;
    private readonly Func<LoadedCertificate>? _issued;
    private readonly ILogger _log;

    /// <summary>Creates the certificate expiry gauges.</summary>
    /// <param name="files">The certificates that are loaded from files.</param>
    /// <param name="log">Receives renewal messages and expiry warnings.</param>
    /// <param name="issued">Returns the worker port's certificate if the built-in CA issued it at startup.</param>
    public CertificateWatch(Meter meter, IEnumerable<CertificateFiles> files, ILogger<CertificateWatch> log, Func<LoadedCertificate>? issued = null)
    {
        (_files, _log, _issued) = ([.. files], log, issued);
        foreach (var file in _files) file.Tell = Tell;
        meter.CreateObservableGauge("certificate_expires_in_seconds", () => Measure(c => (c.NotAfter - DateTime.Now).TotalSeconds),
            description: "Time until a certificate expires, by certificate (agent_port, cluster or a worker ID)");
        meter.CreateObservableGauge("certificate_lifetime_seconds", () => Measure(c => (c.NotAfter - c.NotBefore).TotalSeconds),
            description: "Total validity period of a certificate");
    }

    /// <inheritdoc/>
    public void Seen(string worker, X509Certificate2 certificate) => _workers[worker] = (certificate, Environment.TickCount64);

    private IEnumerable<Measurement<double>> Measure(Func<X509Certificate2, double> value)
    {
        foreach (var (worker, seen) in _workers)
        {
            if (Environment.TickCount64 - seen.At > Forgotten.TotalMilliseconds) _workers.TryRemove(worker, out _);
        }

        var own = _files.Select(f => (f.Name, f.Current.Own));
        if (_issued is not null) own = own.Append(("agent_port", _issued().Own));
        return own.Concat(_workers.Select(w => (w.Key, w.Value.Certificate)))
            .Select(c => new Measurement<double>(value(c.Item2), new KeyValuePair<string, object?>("certificate", c.Item1)));
    }

    private void Tell(CertificateNews news)
    {
        if (news.IsWarning) Problem(news.Text);
        else Renewed(news.Text);
    }

    [LoggerMessage(5421, LogLevel.Information, "{News}")]
    private partial void Renewed(string news);

    [LoggerMessage(5422, LogLevel.Warning, "{News}")]
    private partial void Problem(string news);
}
