using System.Diagnostics;
using Cavra.Actors.Bench.Features.Clients;
using Cavra.Actors.Bench.Features.Lab;
using Cavra.Actors.Bench.Report;

namespace Cavra.Actors.Bench.Features;

/// <summary>Measures one row, and checks the result of every call, including those of the plain tool.</summary>
/// <param name="duration">How long to warm up, and then how long to measure.</param>
internal sealed class FeatureRowRunner(FeatureLab lab, FeatureRow row, FeatureSettings settings, TimeSpan duration)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromMinutes(5);
    private int _round;

    internal FeatureRow Row => row;

    private Feature Feature => row.Feature;

    /// <summary>Alternates Cavra and the plain tool. The ratio is the median of the pairs, so that a change in speed affects both.</summary>
    internal async Task<RowTimes> MeasureTimesAsync(CancellationToken cancellationToken)
    {
        await lab.RecoverAsync(cancellationToken);
        var workspace = await PrepareAsync(row.SizeIndex, cancellationToken);
        await using var cavra = await row.Interface.OpenAsync(workspace, cancellationToken);
        await using var plain = Feature.Plain is null ? null : ScriptClient.ForPlainTool(workspace, Feature.Plain);
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < duration;)
            await RunRoundAsync(workspace, cavra, plain, cancellationToken);

        var rounds = new List<(double Cavra, double Plain)>();
        for (var clock = Stopwatch.StartNew(); rounds.Count < settings.MinRounds || clock.Elapsed < duration;)
            rounds.Add(await RunRoundAsync(workspace, cavra, plain, cancellationToken));

        var times = new RowTimes(workspace.Size, rounds.Count, GetMedian(rounds.Select(round => round.Cavra)), null, null);
        return plain is null ? times : times with
        {
            PlainMs = GetMedian(rounds.Select(round => round.Plain)),
            Ratio = GetMedian(rounds.Select(round => round.Cavra / round.Plain)),
        };
    }

    /// <summary>Uses a new server and worker, because the peak of an earlier row would hide any growth.</summary>
    internal async Task<(MemoryPeaks Small, MemoryPeaks Large)> MeasureMemoryAsync(CancellationToken cancellationToken)
    {
        await lab.RecoverAsync(cancellationToken);
        await lab.RestartAsync(cancellationToken);
        // The first call also loads and compiles code.
        await MeasurePeaksAsync(sizeIndex: 0, cancellationToken);
        var small = await MeasurePeaksAsync(sizeIndex: 0, cancellationToken);
        return (small, await MeasurePeaksAsync(sizeIndex: 1, cancellationToken));
    }

    private static double GetMedian(IEnumerable<double> values)
    {
        var samples = new LatencySamples();
        samples.Add(values);
        return samples.GetPercentile(50);
    }

    private static double ReadPeakMebibytes(Process process)
    {
        process.Refresh();
        return process.PeakWorkingSet64 / 1048576d;
    }

    private async Task<MemoryPeaks> MeasurePeaksAsync(int sizeIndex, CancellationToken cancellationToken)
    {
        // GNU time reports the largest of the processes, in KiB, which covers both the wrapper and its drop-in.
        var workspace = await PrepareAsync(sizeIndex, cancellationToken) with { Launcher = [LabPrerequisites.GnuTime, "-f", "%M", "-o", "peak"] };
        await using (var cavra = await row.Interface.OpenAsync(workspace, cancellationToken))
            await CallAsync(workspace, cavra, cancellationToken);

        var cli = double.Parse(workspace.Read("peak"), CultureInfo.InvariantCulture) / 1024;
        return new(workspace.Size, cli, ReadPeakMebibytes(lab.Installation.ApiProcess), ReadPeakMebibytes(lab.Worker));
    }

    private async Task<FeatureWorkspace> PrepareAsync(int sizeIndex, CancellationToken cancellationToken)
    {
        var workspace = await lab.CreateWorkspaceAsync(Feature.Target, settings.GetSize(Feature, sizeIndex), cancellationToken);
        Generate(workspace);
        await workspace.RunAsync("setup", Feature.Setup, cancellationToken);
        await ResetAsync(workspace, cancellationToken);
        if ((await workspace.TryRunAsync(Feature.Check, cancellationToken)).IsSuccess)
            throw new InvalidOperationException("the check passes before any call, so it proves nothing");
        return workspace;
    }

    private async Task<(double Cavra, double Plain)> RunRoundAsync(
        FeatureWorkspace workspace, IFeatureClient cavra, IFeatureClient? plain, CancellationToken cancellationToken)
    {
        if (!Feature.HasFixedInput)
            Generate(workspace);

        var earlierRun = lab.Approver.LastApprovedRun;
        var cavraMs = await CallAsync(workspace, cavra, cancellationToken);
        if (Feature.IsUndoable)
            await lab.Approver.EnsureUndoableAsync(earlierRun, cancellationToken);
        return (cavraMs, plain is null ? 0 : await CallAsync(workspace, plain, cancellationToken, "the plain tool's result"));
    }

    /// <summary>The row's name is part of the seed, so that no other row has left the same input in a cache.</summary>
    private void Generate(FeatureWorkspace workspace) =>
        Feature.Generate(new SeededInput(workspace.Folder, workspace.Size, $"{settings.Seed} {row.Name} {_round++}"));

    private async Task ResetAsync(FeatureWorkspace workspace, CancellationToken cancellationToken)
    {
        await workspace.RunAsync("reset", Feature.Reset, cancellationToken);
        workspace.WriteOutput("");
    }

    private async Task<double> CallAsync(
        FeatureWorkspace workspace, IFeatureClient client, CancellationToken cancellationToken, string subject = "Cavra's result")
    {
        await ResetAsync(workspace, cancellationToken);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(CallTimeout);
        var clock = Stopwatch.StartNew();
        var call = client.CallAsync(timeout.Token);
        await await Task.WhenAny(call, lab.Approver.Failure);
        var elapsedMs = clock.Elapsed.TotalMilliseconds;

        var (isRight, log) = await workspace.TryRunAsync(Feature.Check, cancellationToken);
        return isRight ? elapsedMs : throw new InvalidOperationException($"{subject} is wrong: {log} Its output: {workspace.ReadEnd("out")}");
    }
}
