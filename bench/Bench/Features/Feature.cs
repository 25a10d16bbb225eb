using Cavra.Actors.Bench.Features.Clients;
using Cavra.Actors.Bench.Features.Lab;

namespace Cavra.Actors.Bench.Features;

/// <summary>One job in the table of the <c>features</c> scenario. Its scripts run in bash, in a folder with the generated input.</summary>
/// <param name="Unit">What <paramref name="Sizes"/> count. Scripts get the size as <c>$N</c>.</param>
/// <param name="Sizes">The small size, and the large one if the job has any. Without a plain tool, the large one is ten times the small one.</param>
internal sealed record Feature(string Name, LabTarget Target, string Unit, params int[] Sizes)
{
    /// <summary>What the job needs besides its target and this machine lacks, or null.</summary>
    internal string? MissingPrerequisite { get; init; }

    /// <summary>Writes the input. Each round gets another one, so that no cache has seen it.</summary>
    internal Action<SeededInput> Generate { get; init; } = _ => { };

    /// <summary>Whether all rounds share one input, because it is slow to load into the target.</summary>
    internal bool HasFixedInput { get; init; }

    /// <summary>A script that runs once, after the first input was written.</summary>
    internal string Setup { get; init; } = "";

    /// <summary>A script that prepares the target for each call.</summary>
    internal string Reset { get; init; } = "";

    /// <summary>A script that does the job without Cavra, or null if there is no plain tool.</summary>
    internal string? Plain { get; init; }

    internal required FeatureInterface[] Interfaces { get; init; }

    /// <summary>A script that succeeds only if a call has done the job. The call's output is in the file <c>out</c>.</summary>
    internal string Check { get; init; } = "has_tokens <out";

    /// <summary>Whether each call must leave a run that Cavra can undo.</summary>
    internal bool IsUndoable { get; init; }

    /// <summary>Whether to compare the peak memory at both sizes instead of timing the job.</summary>
    internal bool MeasuresMemory { get; init; }

    /// <summary>The aim for each size, in times the plain tool.</summary>
    internal double?[] MaxRatios { get; init; } = [null, null];

    internal double? MaxMilliseconds { get; init; }

    /// <summary>Returns the same job as a comparison of memory, through the interfaces that a script can use.</summary>
    internal Feature ForMemory(string name, int smallSize) => this with
    {
        Name = name,
        Sizes = [smallSize, smallSize * 10],
        MeasuresMemory = true,
        IsUndoable = false,
        Interfaces = Array.FindAll(Interfaces, item => item.Name is "cli" or "wrap"),
    };
}
