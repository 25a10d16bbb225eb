using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Assignments;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Execution.Folders;

/// <summary>
/// Unpacks cached step folders, and mounts them as overlays. A process can change its view of the folder, but the changes stay in its own
/// memory and never reach the cache.
/// </summary>
internal sealed class StepFolderUnpacker(ISandboxLauncher launcher, TimeProvider time)
{
    private const string MountPath = "/tmp/folder";
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan FailedTrialLifetime = TimeSpan.FromHours(1);
    private volatile OverlayTrial? _trial;

    /// <summary>
    /// Replaces the folder's archive in the request with an overlay of the unpacked folder. Returns null if the process must unpack the archive
    /// itself, for example because this machine does not support overlays.
    /// </summary>
    /// <param name="target">The folder's path in the sandbox.</param>
    internal async Task<SandboxRequest?> TryMountUnpackedAsync(
        SandboxRequest request, StepExecution step, string target, CancellationToken cancellationToken)
    {
        if (step.Files.FirstOrDefault(file => file.Input.Input == InputFile.StepFolderInputName) is not { Cached: { } cached } archive)
            return null;
        var template = new SandboxRequest
        {
            Profile = request.Profile,
            Argv = [],
            WorkFolder = request.WorkFolder,
            IsWorkFolderReadOnly = true,
            Label = request.Label,
        };
        if (!await SupportsOverlaysAsync(template, cancellationToken))
            return null;
        var unpacked = await cached.GetUnpackedPathAsync(path => UnpackAsync(template, archive, path, cancellationToken), cancellationToken);
        return unpacked is null ? null : request with
        {
            Overlay = new(unpacked, target),
            ReadOnlyMounts = request.ReadOnlyMounts.RemoveAll(mount => mount.Target == archive.Input.Path),
        };
    }

    // Unpack in a sandbox without credentials or network access, because the runbook's author controls the archive.
    private Task<bool> UnpackAsync(SandboxRequest template, StepInputFile archive, string path, CancellationToken cancellationToken)
    {
        WorkFolderManager.CreateFolder(path, launcher.User?.Id);
        return TryRunAsync(
            template with
            {
                Argv = ["tar", "-x", "-p", "-f", archive.Input.Path, "-C", MountPath, "--no-same-owner"],
                ReadOnlyMounts = [new(archive.SourcePath, archive.Input.Path)],
                Scratch = new(path, MountPath, IsWritable: true),
            },
            cancellationToken);
    }

    /// <summary>Tries an overlay, because support depends on bwrap's version, the kernel, the file system and security modules.</summary>
    private async Task<bool> SupportsOverlaysAsync(SandboxRequest template, CancellationToken cancellationToken)
    {
        if (_trial is { } known && (known.HasSucceeded || time.GetElapsedTime(known.EndedAt) < FailedTrialLifetime))
            return known.HasSucceeded;
        // The work folder serves as an example, because it has the same owner and file system as the cache's entries.
        var trial = template with { Argv = ["mktemp", "-p", MountPath], Overlay = new(template.WorkFolder, MountPath) };
        var hasSucceeded = await TryRunAsync(trial, cancellationToken);
        _trial = new(hasSucceeded, time.GetTimestamp());
        return hasSucceeded;
    }

    private async Task<bool> TryRunAsync(SandboxRequest request, CancellationToken cancellationToken)
    {
        SandboxedProcess process;
        try
        {
            process = await launcher.StartSandboxAsync(request, cancellationToken);
        }
        catch (SandboxException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return false;
        }

        await using var output = process.Output;
        await using var error = process.Error;
        using var deadline = new CancellationTokenSource(CommandTimeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        await using var registration = linkedCts.Token.Register(process.Kill);
        if (process.IsWaitingForRelease)
            process.Release();
        // Discard the messages. After a failure, the step unpacks the archive itself and reports any error.
        await Task.WhenAll(output.CopyToAsync(Stream.Null, CancellationToken.None), error.CopyToAsync(Stream.Null, CancellationToken.None));
        var exit = await process.Completion;
        cancellationToken.ThrowIfCancellationRequested();
        return exit is { ExitCode: 0, AllProcessesExited: true };
    }

    private sealed record OverlayTrial(bool HasSucceeded, long EndedAt);
}
