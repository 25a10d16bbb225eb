using System.Security.Cryptography.X509Certificates;

namespace Cavra.Actors.Application.Workers;

/// <summary>Reports in metrics when the certificates of connected workers expire.</summary>
public interface IWorkerCertificateWatch
{
    /// <summary>Records the certificate that a worker presented.</summary>
    void Seen(string worker, X509Certificate2 certificate);
}
