using Microsoft.Extensions.Logging;

namespace Cavra.Actors.WorkerGateway;

internal sealed partial class BuiltInWorkerService
{
    [LoggerMessage(5311, LogLevel.Information, "The built-in worker is running; sandbox profiles: {Profiles}")]
    private partial void LogWorkerStarted(string profiles);

    [LoggerMessage(5312, LogLevel.Warning, "The built-in worker is not running: {Reason}")]
    private partial void LogWorkerNotStarted(string reason);

    [LoggerMessage(5313, LogLevel.Warning, "The built-in worker cannot use Vault: {Reason}")]
    private partial void LogVaultUnavailable(string reason);
}
