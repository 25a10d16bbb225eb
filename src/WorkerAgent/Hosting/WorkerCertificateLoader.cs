using System.Security.Cryptography;
using Cavra.Actors.Installation.Keys;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.WorkerAgent.Hosting;

/// <summary>Reads the worker's certificate and the CA that it trusts.</summary>
internal static partial class WorkerCertificateLoader
{
    /// <summary>
    /// Loads the certificate files. They are reloaded on renewal, and the log records each renewal or warns when one is overdue.
    /// </summary>
    /// <exception cref="WorkerStartupException">
    /// A file is missing, invalid or issued to another worker. The message explains how to fix it.
    /// </exception>
    internal static CertificateFileMonitor LoadCertificates(WorkerProcessSettings settings, ILogger log)
    {
        foreach (var path in new[] { settings.CertificatePath, settings.KeyPath, settings.CaPath })
            if (!File.Exists(path))
                throw new WorkerStartupException(
                    $"{path} does not exist. Enroll the worker: cavra worker enroll {settings.Options.Name} --out DIR, then pass --cert, --key and "
                        + "--ca."
                );
        try
        {
            return new CertificateFileMonitor("worker", settings.CertificatePath, settings.KeyPath, settings.CaPath, TimeProvider.System, loaded =>
                ValidateWorkerName(loaded, settings))
            {
                OnNotification = update => LogCertificateUpdate(log, update),
            };
        }
        catch (Exception error) when (error is CryptographicException or UnauthorizedAccessException or IOException)
        {
            throw new WorkerStartupException($"certificate files cannot be read: {error.Message}", error);
        }
    }

    private static string? ValidateWorkerName(LoadedCertificate loaded, WorkerProcessSettings settings) =>
        WorkerCertificateSubject.FromCertificate(loaded.Certificate)?.WorkerId == settings.Options.Name
            ? null
            : $"the certificate {settings.CertificatePath} is for {loaded.Certificate.Subject}, not for a worker named {settings.Options.Name}";

    private static void LogCertificateUpdate(ILogger log, CertificateNotification update)
    {
        if (update.IsWarning) LogCertificateWarning(log, update.Text);
        else LogCertificateRenewed(log, update.Text);
    }

    [LoggerMessage(3306, LogLevel.Information, "{News}")]
    private static partial void LogCertificateRenewed(ILogger logger, string news);

    [LoggerMessage(3307, LogLevel.Warning, "{News}")]
    private static partial void LogCertificateWarning(ILogger logger, string news);
}
