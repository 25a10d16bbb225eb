using Cavra.Actors.Clouds;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>Defines <c>grace</c>, which gives a program time to save its state when its step is stopped.</summary>
public static class StepGrace
{
    public const string Field = "grace";

    /// <summary>A role's session has this much to spare, so the default shortens no step's timeout.</summary>
    private const int CloudSeconds = PlannedCloud.RoleMarginSeconds;

    private static readonly DurationShape Shape = new(
        "When the step is cancelled or times out, interrupt its command and wait this long before killing it. Default: 1m on a cloud, and none elsewhere.",
        TimeSpan.FromSeconds(1),
        TimeSpan.FromMinutes(30));

    internal static StepField Definition { get; } = new(Field, Shape, Read, Write)
    {
        GetDisplayValues = step => step.GraceSeconds == 0 ? [] : [DurationFormat.Format(TimeSpan.FromSeconds(step.GraceSeconds))],
        IsInDigest = true,
    };

    /// <summary>Returns how long the step's command may take to stop after an interrupt. Zero means that it is killed at once.</summary>
    public static int GetSeconds(PlannedStep? step) => step switch
    {
        { GraceSeconds: > 0 } => step.GraceSeconds,
        { Target.Kind: InventoryCloud.KindName } => CloudSeconds,
        _ => 0,
    };

    internal static IEnumerable<(string Field, string Message)> ValidateStep(RunbookStep step)
    {
        var runsOnWorker = step.Connector == StepConnectorRegistry.Default
            || StepConnectorRegistry.FindByName(step.Connector) is { RunsModule: true };
        if (step.Grace > TimeSpan.Zero && !(runsOnWorker && step is { Ask: null, Cluster: null }))
            yield return (Field, "'grace' applies only to a command that runs on the worker or on a cloud.");
    }

    private static void Read(RunbookStep step, RawMapReader reader) => step.Grace = reader.GetDuration(Field) ?? TimeSpan.Zero;

    private static void Write(NormalFormWriter json, RunbookStep step)
    {
        if (step.Grace > TimeSpan.Zero)
            json.WriteDuration(Field, step.Grace);
    }
}
