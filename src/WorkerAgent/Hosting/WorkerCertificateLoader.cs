using System.Security.Cryptography;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Workers;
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
                ValidateWorkerName(loaded, settings), WorkerCertificateRenewer.GetRenewedPath(settings))
            {
                OnNotification = update => LogCertificateUpdate(log, update),
            };
        }
        catch (Exception error) when (error is CryptographicException or UnauthorizedAccessException or IOException)
        {
            throw new WorkerStartupException($"certificate files cannot be read: {error.Message}", error);
        }
    }

    /// <summary>Returns the labels that bind the worker's name to a key in its data directory, or none if it is bound to the certificate's.</summary>
    /// <exception cref="WorkerStartupException">The setting is invalid, or the key cannot be read or created.</exception>
    internal static ImmutableArray<KeyValuePair<string, string>> CreateIdentityLabels(WorkerProcessSettings settings, LoadedCertificate current)
    {
        var source = settings.Configuration["Worker:Identity"];
        if (source is null or "" or "certificate") return [];
        if (source != "data") throw new WorkerStartupException($"CAVRA_WORKER__IDENTITY: '{source}' is not valid. Use certificate or data");
        var path = Path.Combine(settings.Options.DataFolder, "identity.key");
        try
        {
            // Steps of a worker that runs as root are another user, who must be able to traverse the data directory.
            new DataDirectory(settings.Options.DataFolder).EnsureCreated();
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            key.ImportFromPem(PrivateFile.ReadOrCreate(path, key.ExportPkcs8PrivateKeyPem));
            var certificateKey = Convert.ToHexStringLower(SHA256.HashData(current.Certificate.PublicKey.ExportSubjectPublicKeyInfo()));
            return [.. WorkerVolumeProof.CreateLabels(key, certificateKey)];
        }
        catch (Exception error) when (error is CryptographicException or ArgumentException or UnauthorizedAccessException or IOException)
        {
            throw new WorkerStartupException($"{path} cannot be used: {error.Message}", error);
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
