using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.Scripts.Ssh;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Execution.Keeping;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Hosts.Commands;

/// <summary>Lists and copies a step's artifacts on a host.</summary>
internal sealed class RemoteArtifactReader(CommandStarter starter, CommandStopper stopper)
{
    private const int MaxResponseBytes = 256 * 1024;

    /// <summary>Lists the artifacts on a remote host with their sizes, or returns an error message.</summary>
    internal async Task<(ImmutableArray<PendingArtifact> Files, string? Problem)> ListArtifactsAsync(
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
    internal async Task<(ImmutableArray<PendingArtifact> Files, string? Problem)> DownloadArtifactsAsync(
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
                : await ListArtifactsAsync(step, host, cancellationToken);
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
        var call = ArtifactFetchCallBuilder.CreateCall(step.Planned!, host, ConnectorCallFactory.CreateNonce());
        var requestStep = step with
        {
            SecretEnvironment = [new SecretVariable(ArtifactFetchCallBuilder.SelectedFileVariable, Encoding.UTF8.GetBytes(fileName))],
            Files = [],
            Planned = call.Step,
        };
        var running = await starter.StartHelperAsync(requestStep, call, CertifiedCall.Files, cancellationToken);
        var process = running.Process;
        await using var registration = cancellationToken.UnsafeRegister(static process => ((ICommandProcess)process!).Kill(), process);
        var output = new RemoteOutputStream(process.Output, running.Launch.Marks!);
        var error = new RemoteOutputStream(process.Error, running.Launch.Marks!, output);
        process.Release();
        var inputTask = CommandInputWriter.WriteScriptAsync(running);
        var stderrTask = ReadTextAsync(error);
        var isTruncated = !await output.CopyWithLimitAsync(destination, maxBytes);
        var stderrText = await stderrTask;
        await inputTask;
        await stopper.StopFinishedAsync(process);
        cancellationToken.ThrowIfCancellationRequested();
        return error.ExitCode switch
        {
            null => "the connection was lost",
            0 when isTruncated && fileName.Length == 0 => $"more than {KeptFile.MaxFiles} files match. Combine them into one archive",
            0 => null,
            _ => step.Redactor.MaskText(stderrText.Trim()) is { Length: > 0 } message ? message : $"exit code {error.ExitCode}",
        };
    }

    private static async Task<string> ReadTextAsync(RemoteOutputStream source)
    {
        using var text = new MemoryStream();
        await source.CopyWithLimitAsync(text, MaxResponseBytes);
        return Encoding.UTF8.GetString(text.ToArray());
    }
}
