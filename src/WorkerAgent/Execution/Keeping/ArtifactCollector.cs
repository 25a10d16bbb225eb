using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks.Clouds.Terraform;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Hosts.Commands;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Execution.Keeping;

/// <summary>Finds the files that a step lists under <c>keep</c>, on the worker or on a host, and uploads them as artifacts.</summary>
internal sealed class ArtifactCollector(RemoteArtifactReader remote)
{
    /// <summary>
    /// Saves a finished command's artifacts. If they cannot be saved, a successful command fails. A failed command keeps its own failure
    /// reason and saves whichever files exist.
    /// </summary>
    internal async Task<StepExecutionResult> SaveArtifactsAsync(
        ArtifactUploader uploader, StepExecution step, PlannedHost? host, StepExecutionResult result, StepOutputPump pump,
        CancellationToken cancellationToken)
    {
        var hasSucceeded = result.Outcome == StepOutcome.Succeeded;
        if (!hasSucceeded && (result.Outcome != StepOutcome.Failed || cancellationToken.IsCancellationRequested))
            return result;
        var prefix = host is null ? "" : host.Name + ": ";
        var (artifacts, problem) = await TryUploadArtifactsAsync(uploader, step, host, hasSucceeded, cancellationToken);
        if (problem is not null)
        {
            problem = prefix + step.Redactor.MaskText(problem);
            if (!hasSucceeded)
                await pump.WriteStatusAsync($"no artifacts were saved: {problem}\n");
            var reason = cancellationToken.IsCancellationRequested ? StepReason.Cancelled : StepReason.ExpectationFailed;
            return hasSucceeded ? ToArtifactFailure(result, problem) with { Reason = reason } : result;
        }

        foreach (var file in artifacts)
            await pump.WriteStatusAsync($"{prefix}saved artifact {file.Name}, {ArtifactUploader.FormatSize(file.Size)}, SHA-256 {file.Sha256}\n");

        // A recovery file is missing whenever all goes well.
        var expected = uploader.Patterns.Where(
            pattern => step.Planned is not { GraceSeconds: > 0 } || !pattern.StartsWith(KeptFile.RecoveryDirectory, StringComparison.Ordinal));
        foreach (var pattern in expected.Where(pattern => !artifacts.Any(file => KeptFile.MatchesPattern(pattern, file.Name))))
            await pump.WriteStatusAsync($"{prefix}keep: no file matches '{pattern}'\n");
        return artifacts.IsEmpty ? result : result with { Artifacts = artifacts };
    }

    /// <summary>Collects and uploads the artifacts. Returns the saved files or an error message.</summary>
    /// <param name="requireNamedFiles">Whether every name without wildcards must match a file.</param>
    private async Task<(ImmutableArray<KeptFile> Kept, string? Problem)> TryUploadArtifactsAsync(
        ArtifactUploader uploader, StepExecution step, PlannedHost? host, bool requireNamedFiles, CancellationToken cancellationToken)
    {
        var copies = new List<PendingArtifact>();
        try
        {
            var (files, problem) = host is null ? (WorkFolderScanner.FindArtifacts(step.WorkFolder, uploader.Patterns), null)
                : await remote.ListArtifactsAsync(step, host, cancellationToken);
            problem ??= WorkFolderScanner.ValidateArtifacts(files) ?? await uploader.CheckQuotaAsync(files, cancellationToken);
            problem ??= host is null ? null : uploader.CheckStagingRoom(files);
            if (problem is null && host is not null)
            {
                copies.AddRange(files.Select(file => file with { Path = uploader.CreateStagingPath() }));
                (files, problem) = await remote.DownloadArtifactsAsync(step, host, copies, cancellationToken);
            }

            if (requireNamedFiles
                && uploader.Patterns.FirstOrDefault(name => !KeptFile.ContainsWildcard(name) && files.All(f => f.Name != name)) is { } missing)
                problem ??= $"{missing} is listed under 'keep', but the step did not create it as a regular file";

            // A state that the backend did not accept contains the module's secrets. It must not be lost, and only admins can download it.
            var savesState = step.Planned is { } planned && TerraformSteps.RunsModule(planned);
            using var withoutSecrets = savesState ? new Redactor(RedactionRules.BuiltIn) : null;
            return problem is null ? await uploader.UploadFilesAsync(files, withoutSecrets ?? step.Redactor, cancellationToken) : ([], problem);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            return ([], "the step was stopped while saving artifacts, so no artifacts were saved");
        }
        catch (Exception error) when (
            error is OrchestratorClientException or IOException or UnauthorizedAccessException or OperationCanceledException or SandboxException)
        {
            return ([], $"the artifacts could not be saved: {error.Message}");
        }
        finally
        {
            copies.ForEach(file => File.Delete(file.Path));
        }
    }

    private static StepExecutionResult ToArtifactFailure(StepExecutionResult result, string problem) =>
        result with { Outcome = StepOutcome.Failed, Reason = StepReason.ExpectationFailed, Detail = problem, Outputs = default };
}
