using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.WorkerAgent.Execution.Folders;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Execution;

// Provides a process with its own copy of the step's folder.
internal sealed partial class StepCommandRunner
{
    private readonly StepFolderUnpacker _unpacker = new(launcher, time);

    /// <summary>Mounts the unpacked folder from the cache if possible, or else a directory into which the process unpacks the archive.</summary>
    private async Task<SandboxRequest> AddFolderMountAsync(
        SandboxRequest request, ConnectorLaunch launch, StepExecution step, ScratchDirectory scratch, CancellationToken cancellationToken)
    {
        if (launch.UnpackedFolderPath is { } path && await _unpacker.TryMountUnpackedAsync(request, step, path, cancellationToken) is { } mounted)
            return mounted;
        return launch.ScratchDirectory is { } target ? request with { Scratch = scratch.CreateMount(step, target, launcher.User?.Id) } : request;
    }
}
