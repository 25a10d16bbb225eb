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
/// What becomes of the files that a command left: those of <c>keep</c> are stored with the run, and large ones that go with /work are named.
/// </summary>
internal sealed partial class CommandProcess
{
    /// <summary>Smaller ones are no result that anybody misses.</summary>
    private const long LargeBytes = 10_000_000;

    private const int MostAnswer = 256 * 1024;

    /// <summary>
    /// Stores the files of a command that ran. A successful command fails if they cannot be stored; a failed one keeps its own reason, and what there
    /// is of its files.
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

    /// <param name="requiresNames">Whether a name without wildcards must exist.</param>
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

    /// <summary>Names large files that a command left in /work and that nothing of the plan keeps or names: they go when the run ends.</summary>
    /// <param name="before">Those that were there before.</param>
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

    /// <summary>The files on a host that are to be kept, with their sizes; or why one cannot be.</summary>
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
    /// Copies files from a host. A file that grows is cut at its listed size, one that shrinks is copied as it is then, and one that was rotated away
    /// is left out.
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
            // A host sends nothing both for an empty file and for a missing one.
            var (present, listProblem) = to.Length > 0 || file.Size == 0 ? ([file], null) : await Remote(step, host, cancellationToken);
            if (listProblem is not null)
                return ([], listProblem);
            if (present.Any(f => f.Name == file.Name))
                fetched.Add(file with { Size = to.Length });
        }

        return (fetched.ToImmutable(), null);
    }

    /// <summary>
    /// Has a host list the files to keep, or send one, over the connection that the step's command left. The answer goes to a stream as it is.
    /// </summary>
    /// <param name="wanted">The file, as the list names it; empty for the list.</param>
    /// <returns>Why there is no whole answer; null when there is.</returns>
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
