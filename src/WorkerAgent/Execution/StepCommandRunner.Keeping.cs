using System.Security.Cryptography;
using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepConnectors.Ssh;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Execution.Keeping;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>
/// Handles the files that a command leaves behind: uploads those listed under <c>keep</c> as artifacts, and warns about large files that
/// will be deleted with <c>/work</c>.
/// </summary>
internal sealed partial class StepCommandRunner
{
    /// <summary>The size threshold for the warning about leftover files. Smaller files are unlikely to be results that anyone needs.</summary>
    private const long LargeFileThresholdBytes = 10_000_000;

    private const int MaxResponseBytes = 256 * 1024;

    /// <summary>
    /// Saves a finished command's artifacts. If they cannot be saved, a successful command fails. A failed command keeps its own failure
    /// reason and saves whichever files exist.
    /// </summary>
    private async Task<StepExecutionResult> SaveArtifactsAsync(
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
        foreach (var pattern in uploader.Patterns.Where(pattern => !artifacts.Any(file => KeptFile.MatchesPattern(pattern, file.Name))))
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
                : await ListRemoteArtifactsAsync(step, host, cancellationToken);
            problem ??= WorkFolderScanner.ValidateArtifacts(files) ?? await uploader.CheckQuotaAsync(files, cancellationToken);
            if (problem is null && host is not null)
            {
                copies.AddRange(files.Select(file => file with { Path = uploader.CreateStagingPath() }));
                (files, problem) = await DownloadRemoteArtifactsAsync(step, host, copies, cancellationToken);
            }

            if (requireNamedFiles
                && uploader.Patterns.FirstOrDefault(name => !KeptFile.ContainsWildcard(name) && files.All(f => f.Name != name)) is { } missing)
                problem ??= $"{missing} is listed under 'keep', but the step did not create it as a regular file";
            return problem is null ? await uploader.UploadFilesAsync(files, step.Redactor, cancellationToken) : ([], problem);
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

    /// <summary>
    /// Warns about large files that a command left in <c>/work</c> and that no step saves or mentions, because they are deleted when the
    /// session ends.
    /// </summary>
    /// <param name="filesBefore">The large files that existed before the command ran.</param>
    private static Task WarnAboutLeftoverFilesAsync(
        StepExecution step, Dictionary<string, (long Size, DateTime Changed)> filesBefore, StepOutputPump pump)
    {
        var leftovers = WorkFolderScanner.FindLargeFiles(step.WorkFolder, LargeFileThresholdBytes)
            .Where(f => !filesBefore.TryGetValue(f.Key, out var previous) || previous != f.Value)
            .Where(f => step.Uploader?.Patterns.Any(kept => KeptFile.MatchesPattern(kept, f.Key)) != true
                && !step.LaterSteps.Any(later => IsFileUsedByStep(later, f.Key)))
            .Select(f => (Name: f.Key, f.Value.Size))
            .ToList();
        if (leftovers.Count == 0 || step.Planned?.Terminal?.Scope is not null)
            return Task.CompletedTask;
        var descriptions = leftovers.Take(MaxListedNames).Select(f => $"{f.Name} ({ArtifactUploader.FormatSize(f.Size)})");
        var names = string.Join(", ", descriptions) + (leftovers.Count > MaxListedNames ? ", ..." : "");
        return pump.WriteStatusAsync(
            $"files left in /work are deleted when the run ends: {step.Redactor.MaskText(names)}. List them under 'keep' to save "
            + "them as artifacts\n");
    }

    private static bool IsFileUsedByStep(PlannedStep step, string fileName) =>
        (!step.Keep.IsDefault && step.Keep.Any(k => KeptFile.MatchesPattern(k, fileName)))
        || step.Command.Argv.Any(word => word.Contains(Path.GetFileName(fileName), StringComparison.Ordinal));

    /// <summary>Lists the artifacts on a remote host with their sizes, or returns an error message.</summary>
    private async Task<(ImmutableArray<PendingArtifact> Files, string? Problem)> ListRemoteArtifactsAsync(
        StepExecution step, PlannedHost host, CancellationToken cancellationToken)
    {
        using var response = new MemoryStream();
        if (await RequestArtifactDataAsync(step, host, "", response, MaxResponseBytes, cancellationToken) is { } problem)
            return ([], $"cannot list the artifacts: {problem}");
        var found = new List<PendingArtifact>();
        foreach (var line in Encoding.UTF8.GetString(response.ToArray()).Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            if (line.Split(" ./", 2) is not [var size, var name]
                || !long.TryParse(size, NumberStyles.None, CultureInfo.InvariantCulture, out var bytes))
                return ([], "an artifact has a line break in its name. Rename the file");
            if (found.TrueForAll(known => known.Name != name))
                found.Add(new PendingArtifact(name, "", bytes));
        }

        return ([.. found], null);
    }

    /// <summary>
    /// Copies files from a host. A file that grew is truncated to its listed size, a file that shrank is copied as is, and a file that was
    /// rotated away is skipped.
    /// </summary>
    private async Task<(ImmutableArray<PendingArtifact> Files, string? Problem)> DownloadRemoteArtifactsAsync(
        StepExecution step, PlannedHost host, List<PendingArtifact> files, CancellationToken cancellationToken)
    {
        var fetched = ImmutableArray.CreateBuilder<PendingArtifact>();
        foreach (var file in files)
        {
            await using var destination = new FileStream(file.Path, FileMode.CreateNew, FileAccess.Write, FileShare.None);
            if (await RequestArtifactDataAsync(step, host, "./" + file.Name, destination, file.Size, cancellationToken) is { } problem)
                return ([], $"{file.Name} was not saved: {problem}");
            // An empty file and a missing file both produce no data, so list the files again to distinguish them.
            var (present, listProblem) = destination.Length > 0 || file.Size == 0
                ? ([file], null)
                : await ListRemoteArtifactsAsync(step, host, cancellationToken);
            if (listProblem is not null)
                return ([], listProblem);
            if (present.Any(f => f.Name == file.Name))
                fetched.Add(file with { Size = destination.Length });
        }

        return (fetched.ToImmutable(), null);
    }

    /// <summary>
    /// Requests the artifact list or one artifact from a host, reusing the connection of the step's command. The response is copied to a
    /// stream unchanged.
    /// </summary>
    /// <param name="fileName">The file name as it appears in the list, or an empty string to request the list.</param>
    /// <returns>An error message if the response is incomplete; otherwise null.</returns>
    private async Task<string?> RequestArtifactDataAsync(
        StepExecution step, PlannedHost host, string fileName, Stream destination, long maxBytes, CancellationToken cancellationToken)
    {
        var call = ArtifactFetchCallBuilder.CreateCall(step.Planned!, host, Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(16)));
        var requestStep = step with
        {
            SecretEnvironment = [new SecretVariable(ArtifactFetchCallBuilder.SelectedFileVariable, Encoding.UTF8.GetBytes(fileName))],
            Files = [],
            Planned = call.Step,
        };
        var connector = StepConnectorRegistry.GetForStep(call.Step);
        var launch = connector.CreateLaunch(call);
        if (step.Certificates is { } certificates)
            launch = await certificates.AddCertificatesAsync(launch, call, CertifiedCall.Files, cancellationToken);
        var network = await targets.ResolveTargetsAsync([.. step.Network, .. launch.Network], cancellationToken);
        var process = await StartRemoteCommandAsync(BuildSandboxRequest(requestStep, launch, network), launch.Connection!, step, cancellationToken);
        await using var registration = cancellationToken.UnsafeRegister(static process => ((ICommandProcess)process!).Kill(), process);
        var output = new RemoteOutputStream(process.Output, launch.Marks!);
        var error = new RemoteOutputStream(process.Error, launch.Marks!, output);
        process.Release();
        var inputTask = WriteScriptToInputAsync(new RunningCommand(requestStep, process, launch, host, connector, call));
        var stderrTask = ReadTextAsync(error);
        var isTruncated = !await CopyWithLimitAsync(output, destination, maxBytes);
        var stderrText = await stderrTask;
        await inputTask;
        await TryStopGracefullyAsync(process, LingerTimeout);
        await CloseStreamsAsync(process);
        cancellationToken.ThrowIfCancellationRequested();
        return error.ExitCode switch
        {
            null => "the connection was lost",
            0 when isTruncated && fileName.Length == 0 => $"more than {KeptFile.MaxFiles} files match. Combine them into one archive",
            0 => null,
            _ => step.Redactor.MaskText(stderrText.Trim()) is { Length: > 0 } message ? message : $"exit code {error.ExitCode}",
        };
    }

    private static async Task<bool> CopyWithLimitAsync(RemoteOutputStream source, Stream destination, long maxBytes)
    {
        var buffer = new byte[StepOutputPump.ChunkBytes];
        long totalBytes = 0;
        while (await source.ReadAsync(buffer) is var read and > 0)
        {
            if (totalBytes < maxBytes)
                await destination.WriteAsync(buffer.AsMemory(0, (int)Math.Min(read, maxBytes - totalBytes)));
            totalBytes += read;
        }

        return totalBytes <= maxBytes;
    }

    private static async Task<string> ReadTextAsync(RemoteOutputStream source)
    {
        using var text = new MemoryStream();
        await CopyWithLimitAsync(source, text, MaxResponseBytes);
        return Encoding.UTF8.GetString(text.ToArray());
    }
}
