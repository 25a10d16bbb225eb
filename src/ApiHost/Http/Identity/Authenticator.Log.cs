namespace Cavra.Actors.ApiHost.Http.Identity;

internal sealed partial class Authenticator
{
    [LoggerMessage(5102, LogLevel.Warning, "Token rejected: {Reason}")]
    private partial void Refused(string reason);
}
