namespace Cavra.Actors.ApiHost.Http.Identity;

internal sealed partial class TokenValidator
{
    [LoggerMessage(5102, LogLevel.Warning, "Token rejected: {Reason}")]
    private partial void LogTokenRejected(string reason);
}
