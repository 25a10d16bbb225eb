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
internal sealed partial class CommandProcess
{
    /// <summary>The size threshold for the warning about leftover files. Smaller files are unlikely to be results that anyone needs.</summary>
    private const long LargeBytes = 10_000_000;

    private const int MostAnswer = 256 * 1024;

    /// <summary>
    /// Saves a finished command's artifacts. If they cannot be saved, a successful command fails. A failed command keeps its own failure
    /// reason and saves whichever files exist.
    /// </summary>
    private async Task<StepEnd> Keep(
        FileKeeper keeper, StepRun step, PlannedHost? host, StepEnd end, OutputPump pump, CancellationToken cancellationToken)
    {
        var hasSucceeded = end.Outcome == StepOutcome.Succeeded;
        if (!hasSucceeded && (end.Outcome != StepOutcome.Failed || cancellationToken.IsCancellationRequested))
            return end;
        var prefix = host is null ? "" : host.Name + ": ";
        var (kept, problem) = await TryKeepAsync(keeper, step, host, hasSucceeded, cancellationToken);
        if (problem is not null)
        {
            problem = prefix + step.Redactor.Text(problem);
            if (!hasSucceeded)
                await pump.Say($"no artifacts were saved: {problem}\n");
            var reason = cancellationToken.IsCancellationRequested ? StepReason.Cancelled : StepReason.ExpectationFailed;
            return hasSucceeded ? Failed(end, problem) with { Reason = reason } : end;
        }

        foreach (var file in kept)
            await pump.Say($"{prefix}saved artifact {file.Name}, {FileKeeper.Bytes(file.Size)}, SHA-256 {file.Sha256}\n");
        foreach (var pattern in keeper.Names.Where(pattern => !kept.Any(file => KeptFile.Fits(pattern, file.Name))))
            await pump.Say($"{prefix}keep: no file matches '{pattern}'\n");
        return kept.IsEmpty ? end : end with { KeptFiles = kept };
    }

    /// <summary>Collects and uploads the artifacts. Returns the saved files or an error message.</summary>
    /// <param name="requiresNames">Whether every name without wildcards must match a file.</param>
    private async Task<(ImmutableArray<KeptFile> Kept, string? Problem)> TryKeepAsync(
        FileKeeper keeper, StepRun step, PlannedHost? host, bool requiresNames, CancellationToken cancellationToken)
    {
        var copies = new List<LeftFile>();
        try
        {
            var (files, problem) = host is null ? (StepFolder.Find(step.WorkFolder, keeper.Names), null)
                : await Remote(step, host, cancellationToken);
            problem ??= StepFolder.ProblemOf(files) ?? await keeper.RoomProblem(files, cancellationToken);
            if (problem is null && host is not null)
            {
                copies.AddRange(files.Select(file => file with { Path = keeper.Gather() }));
                (files, problem) = await FetchAllAsync(step, host, copies, cancellationToken);
            }

            if (requiresNames && keeper.Names.FirstOrDefault(name => !KeptFile.IsPattern(name) && files.All(f => f.Name != name)) is { } missing)
                problem ??= $"the step did not create the regular file {missing}, which is listed under 'keep'";
            return problem is null ? await keeper.Keep(files, step.Redactor, cancellationToken) : ([], problem);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            return ([], "the step was stopped while saving artifacts, so no artifacts were saved");
        }
        catch (Exception error) when (
            error is AgentServerException or IOException or UnauthorizedAccessException or OperationCanceledException or SandboxException)
        {
            return ([], $"the artifacts could not be saved: {error.Message}");
        }
        finally
        {
            copies.ForEach(file => File.Delete(file.Path));
        }
    }

    private static StepEnd Failed(StepEnd end, string problem) =>
        end with { Outcome = StepOutcome.Failed, Reason = StepReason.ExpectationFailed, Detail = problem, Outputs = default };

    /// <summary>
    /// Warns about large files that a command left in <c>/work</c> and that no step saves or mentions, because they are deleted when the
    /// session ends.
    /// </summary>
    /// <param name="before">The large files that existed before the command ran.</param>
    private static Task SayLeft(StepRun step, Dictionary<string, (long Size, DateTime Changed)> before, OutputPump pump)
    {
        var left = StepFolder.Large(step.WorkFolder, LargeBytes)
            .Where(f => !before.TryGetValue(f.Key, out var known) || known != f.Value)
            .Where(f => step.Keeper?.Names.Any(kept => KeptFile.Fits(kept, f.Key)) != true && !step.Later.Any(later => Uses(later, f.Key)))
            .Select(f => (Name: f.Key, f.Value.Size))
            .ToList();
        if (left.Count == 0)
            return Task.CompletedTask;
        var named = left.Take(MostNamed).Select(f => $"{f.Name} ({FileKeeper.Bytes(f.Size)})");
        var names = string.Join(", ", named) + (left.Count > MostNamed ? ", ..." : "");
        return pump.Say($"files left in /work are deleted when the run ends: {step.Redactor.Text(names)}. List them under 'keep' to save "
            + "them as artifacts\n");
    }

    private static bool Uses(PlannedStep step, string name) =>
        (!step.Keep.IsDefault && step.Keep.Any(k => KeptFile.Fits(k, name)))
        || step.Command.Argv.Any(word => word.Contains(Path.GetFileName(name), StringComparison.Ordinal));

    /// <summary>Lists the artifacts on a remote host with their sizes, or returns an error message.</summary>
    private async Task<(ImmutableArray<LeftFile> Files, string? Problem)> Remote(
        StepRun step, PlannedHost host, CancellationToken cancellationToken)
    {
        using var answer = new MemoryStream();
        if (await Ask(step, host, "", answer, MostAnswer, cancellationToken) is { } problem)
            return ([], $"cannot list the artifacts: {problem}");
        var found = new List<LeftFile>();
        foreach (var line in Encoding.UTF8.GetString(answer.ToArray()).Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            if (line.Split(" ./", 2) is not [var size, var name]
                || !long.TryParse(size, NumberStyles.None, CultureInfo.InvariantCulture, out var bytes))
                return ([], "an artifact has a line break in its name. Rename the file");
            if (found.TrueForAll(known => known.Name != name))
                found.Add(new LeftFile(name, "", bytes));
        }

        return ([.. found], null);
    }

    /// <summary>
    /// Copies files from a host. A file that grew is truncated to its listed size, a file that shrank is copied as is, and a file that was
    /// rotated away is skipped.
    /// </summary>
    private async Task<(ImmutableArray<LeftFile> Files, string? Problem)> FetchAllAsync(
        StepRun step, PlannedHost host, List<LeftFile> files, CancellationToken cancellationToken)
    {
        var fetched = ImmutableArray.CreateBuilder<LeftFile>();
        foreach (var file in files)
        {
            await using var to = new FileStream(file.Path, FileMode.CreateNew, FileAccess.Write, FileShare.None);
            if (await Ask(step, host, "./" + file.Name, to, file.Size, cancellationToken) is { } problem)
                return ([], $"{file.Name} was not saved: {problem}");
            // An empty file and a missing file both produce no data, so list the files again to distinguish them.
            var (present, listProblem) = to.Length > 0 || file.Size == 0 ? ([file], null) : await Remote(step, host, cancellationToken);
            if (listProblem is not null)
                return ([], listProblem);
            if (present.Any(f => f.Name == file.Name))
                fetched.Add(file with { Size = to.Length });
        }

        return (fetched.ToImmutable(), null);
    }

    /// <summary>
    /// Requests the artifact list or one artifact from a host, reusing the connection of the step's command. The response is copied to a
    /// stream unchanged.
    /// </summary>
    /// <param name="wanted">The file name as it appears in the list, or an empty string to request the list.</param>
    /// <returns>An error message if the response is incomplete; otherwise null.</returns>
    private async Task<string?> Ask(StepRun step, PlannedHost host, string wanted, Stream to, long most, CancellationToken cancellationToken)
    {
        var call = KeepingCall.Of(step.Planned!, host, Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(16)));
        var asking = step with
        {
            SecretEnvironment = [new SecretVariable(KeepingCall.Wanted, Encoding.UTF8.GetBytes(wanted))],
            Files = [],
            Planned = call.Step,
        };
        var connector = StepConnectorTable.Of(call.Step);
        var launch = connector.Launch(call);
        if (step.Certificates is { } certificates)
            launch = await certificates.Add(launch, call, CertifiedCall.Files, cancellationToken);
        var network = await targets.Resolve([.. step.Network, .. launch.Network], cancellationToken);
        var process = await Connected(Request(asking, launch, network), launch.Connection!, step, cancellationToken);
        await using var stopping = cancellationToken.UnsafeRegister(static process => ((ICommandProcess)process!).Kill(), process);
        var output = new MarkedStream(process.Output, launch.Marks!);
        var error = new MarkedStream(process.Error, launch.Marks!, output);
        process.Release();
        var feeding = Feed(new RunningCommand(asking, process, launch, host, connector, call));
        var saying = ReadText(error);
        var isLonger = !await Copy(output, to, most);
        var said = await saying;
        await feeding;
        await EndsByItself(process, LingerLimit);
        await Close(process);
        cancellationToken.ThrowIfCancellationRequested();
        return error.ExitCode switch
        {
            null => "the connection was lost",
            0 when isLonger && wanted.Length == 0 => $"more than {KeptFile.MaxFiles} files match. Combine them into one archive",
            0 => null,
            _ => step.Redactor.Text(said.Trim()) is { Length: > 0 } words ? words : $"exit code {error.ExitCode}",
        };
    }

    private static async Task<bool> Copy(MarkedStream from, Stream to, long most)
    {
        var buffer = new byte[OutputPump.ChunkBytes];
        long taken = 0;
        while (await from.ReadAsync(buffer) is var read and > 0)
        {
            if (taken < most)
                await to.WriteAsync(buffer.AsMemory(0, (int)Math.Min(read, most - taken)));
            taken += read;
        }

        return taken <= most;
    }

    private static async Task<string> ReadText(MarkedStream from)
    {
        using var text = new MemoryStream();
        await Copy(from, text, MostAnswer);
        return Encoding.UTF8.GetString(text.ToArray());
    }
}
