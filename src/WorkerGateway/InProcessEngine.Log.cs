using Microsoft.Extensions.Logging;

namespace Cavra.Actors.WorkerGateway;

internal sealed partial class InProcessEngine
{
    [LoggerMessage(5311, LogLevel.Information, "The engine inside the host runs; sandbox profiles: {Profiles}")]
    private partial void Started(string profiles);

    [LoggerMessage(5312, LogLevel.Warning, "The engine inside the host does not run: {Reason}")]
    private partial void NotStarted(string reason);

    [LoggerMessage(5313, LogLevel.Warning, "The engine inside the host has no Vault: {Reason}")]
    private partial void WithoutVault(string reason);
}
