using System.Security.Cryptography.X509Certificates;

namespace Cavra.Actors.Application.Workers;

/// <summary>Exposes the expiry times of connected workers' certificates as metrics.</summary>
public interface IWorkerCertificateMonitor
{
    /// <summary>Records the certificate that a worker presented.</summary>
    void RecordCertificate(string worker, X509Certificate2 certificate);
}
