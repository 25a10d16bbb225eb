using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Application.SampleData;

public sealed partial class SampleRunbookLoader
{
    [LoggerMessage(5401, LogLevel.Warning, "Sample runbook {RunbookId} was not stored: {Reason}")]
    private partial void LogSampleRefused(string runbookId, string reason);

    [LoggerMessage(5620, LogLevel.Warning,
        "{File} has changed but was not loaded because {Author} saved version {Version} of {RunbookId} from a different source. To load the file, run `cavra runbook apply`")]
    private partial void LogUserVersionKept(string runbookId, int version, string author, string file);

    [LoggerMessage(5616, LogLevel.Warning, "Sample runbook {RunbookId} could not be stored; will retry on the next startup")]
    private partial void LogSampleStoreFailed(Exception error, string runbookId);
}
