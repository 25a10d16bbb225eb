using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli;

/// <summary>Fails a CLI command. The message is shown to the user and explains the problem and how to fix it.</summary>
internal class CliFailureException(string message, int exitCode = ExitCodes.Failed) : Exception(message)
{
    internal int ExitCode { get; } = exitCode;

    /// <summary>The stable error code, if there is one.</summary>
    internal string? Code { get; init; }

    /// <summary>The API's error response, which is empty if there is none.</summary>
    internal Problem Details { get; init; } = Problem.Empty;

    /// <summary>The required option that the command line lacks, if that is the failure.</summary>
    internal string? MissingOption { get; init; }

    /// <summary>Creates a failure whose message starts with a stable code, as those from the API do.</summary>
    internal static CliFailureException WithCode(string code, string message, int exitCode = ExitCodes.Failed) =>
        new($"{code}: {message}", exitCode) { Code = code };
}

/// <summary>Thrown when no server is configured or reachable. The request was not sent.</summary>
internal sealed class ApiUnreachableException(string message) : CliFailureException(message)
{
    internal bool HasUntrustedCertificate { get; init; }
}

/// <summary>Thrown when the outcome of an API request is unknown. The request may have been applied, or may still be applied.</summary>
internal sealed class UnknownOutcomeException(string message) : CliFailureException(message);

/// <summary>Thrown when the server has an older data format than this CLI. The request changed nothing.</summary>
internal sealed class ServerTooOldException(string message) : CliFailureException(message);
