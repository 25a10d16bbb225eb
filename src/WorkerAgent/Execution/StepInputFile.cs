using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution.Folders;
using Cavra.Actors.WorkerAgent.Execution.Piping;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>An input file supplied to a step.</summary>
/// <param name="Input">The approved file.</param>
/// <param name="SourcePath">The file's path on this worker.</param>
internal sealed record StepInputFile(InputFile Input, string SourcePath)
{
    /// <summary>The cache entry that holds the file. Null unless the file is the archive of the step's folder.</summary>
    internal CachedStepFolder? Cached { get; init; }

    /// <summary>Decrypts the file. Null unless it is piped input.</summary>
    internal InputSpool? Spool { get; init; }

    internal Stream OpenContent() => Spool?.Open(Input, SourcePath) ?? File.OpenRead(SourcePath);
}
