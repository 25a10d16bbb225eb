using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Application.SampleData;

public sealed partial class SampleRunbookLoader
{
    [LoggerMessage(5401, LogLevel.Warning, "Sample runbook {RunbookId} was not stored: {Reason}")]
    private partial void Refused(string runbookId, string reason);

    [LoggerMessage(5620, LogLevel.Warning,
        "{File} has changed and was not loaded: {Author} stored version {Version} of {RunbookId}, which is not from that file. `cavra runbook apply` loads it")]
    private partial void Kept(string runbookId, int version, string author, string file);

    [LoggerMessage(5616, LogLevel.Warning, "Sample runbook {RunbookId} could not be stored; the next start tries again")]
    private partial void Missed(Exception error, string runbookId);
}
