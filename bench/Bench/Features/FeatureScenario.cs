using System.Diagnostics;
using Cavra.Actors.Bench.Features.Lab;
using Cavra.Actors.Bench.Scenarios;

namespace Cavra.Actors.Bench.Features;

/// <summary>The <c>features</c> scenario: times each feature through each of its interfaces, and reports the worst ratios first.</summary>
internal sealed class FeatureScenario(FeatureSettings settings) : IScenario
{
    internal const string ScenarioName = "features";

    public string Name => ScenarioName;

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        var programs = context.Package is null ? null : await PackagedPrograms.UnpackAsync(context.Package, cancellationToken);
        if (programs is null)
            await Console.Error.WriteLineAsync($"bench: {Name}: without --package, the programs start far more slowly than a release's");

        var report = new FeatureReport();
        try
        {
            await using var lab = new FeatureLab(programs);
            await lab.StartAsync(cancellationToken);
            foreach (var row in settings.Rows)
                await RunRowAsync(new(lab, row, settings, context.Duration), report, cancellationToken);
        }
        finally
        {
            context.AddMeasurements(report.ListWorstFirst());
        }

        if (report.FailedCount > 0)
            throw new InvalidOperationException($"{report.FailedCount} of its rows did not run or were wrong");
    }

    private async Task RunRowAsync(FeatureRowRunner runner, FeatureReport report, CancellationToken cancellationToken)
    {
        var row = runner.Row;
        if (LabPrerequisites.FindMissing(row) is { } missing)
        {
            await Console.Error.WriteLineAsync($"bench: {row.Name} skipped: it requires {missing}");
            if (settings.Patterns.Length > 0)
                report.AddFailure(row, $"requires {missing}");
            return;
        }

        var clock = Stopwatch.StartNew();
        string summary;
        try
        {
            summary = row.Feature.MeasuresMemory
                ? report.AddMemory(row, await runner.MeasureMemoryAsync(cancellationToken))
                : report.AddTimes(row, await runner.MeasureTimesAsync(cancellationToken));
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            report.AddFailure(row, error.Message);
            summary = $"FAILED: {error.Message}";
        }

        await Console.Error.WriteLineAsync($"bench: {row.Name} (took {clock.Elapsed.TotalSeconds:0} s): {summary}");
    }
}
