namespace Cavra.Actors.ApiHost.Http.Identity;

internal sealed partial class JwksKeyCache
{
    [LoggerMessage(5101, LogLevel.Warning, "Failed to refresh the identity provider's keys from {Source}: {Reason}")]
    private partial void LogKeyRefreshFailed(string source, string reason);
}
