using System.Security.Cryptography;
using Cavra.Actors.Installation.Keys;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.WorkerAgent.Hosting;

/// <summary>Reads the worker's certificate and the CA that it trusts.</summary>
internal static partial class WorkerCertificates
{
    /// <summary>
    /// Loads the certificate files. They are reloaded on renewal, and the log records each renewal or warns when one is overdue.
    /// </summary>
    /// <exception cref="AgentStartException">
    /// A file is missing, invalid or issued to another worker. The message explains how to fix it.
    /// </exception>
    internal static CertificateFiles Open(WorkerSettings settings, ILogger log)
    {
        foreach (var path in new[] { settings.Certificate, settings.Key, settings.Authority })
            if (!File.Exists(path))
                throw new AgentStartException(
                    $"{path} does not exist. Enroll the worker: cavra worker enroll {settings.Agent.Name} --out DIR, then pass --cert, --key and "
                        + "--ca."
                );
        try
        {
            return new CertificateFiles("worker", settings.Certificate, settings.Key, settings.Authority, TimeProvider.System, loaded =>
                Problem(loaded, settings))
            {
                Tell = news => Log(log, news),
            };
        }
        catch (Exception error) when (error is CryptographicException or UnauthorizedAccessException or IOException)
        {
            throw new AgentStartException($"certificate files cannot be read: {error.Message}", error);
        }
    }

    private static string? Problem(LoadedCertificate loaded, WorkerSettings settings) =>
        WorkerCertificate.Read(loaded.Own)?.WorkerId == settings.Agent.Name
        ? null
        : $"the certificate {settings.Certificate} is for {loaded.Own.Subject}, not for a worker named {settings.Agent.Name}";

    private static void Log(ILogger log, CertificateNews news)
    {
        if (news.IsWarning) LogProblem(log, news.Text);
        else LogRenewed(log, news.Text);
    }

    [LoggerMessage(3306, LogLevel.Information, "{News}")]
    private static partial void LogRenewed(ILogger logger, string news);

    [LoggerMessage(3307, LogLevel.Warning, "{News}")]
    private static partial void LogProblem(ILogger logger, string news);
}
