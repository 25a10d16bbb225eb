using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>
/// A point that an import left to a person because it decides what runs: the order, the hosts, a condition, a missing command. It stands in the
/// runbook as a text of <see cref="Field"/>, at the top or at its step, and the runbook is refused until somebody has settled and deleted it.
/// </summary>
public static class OpenPoint
{
    /// <summary>The field that holds them.</summary>
    public const string Field = "open_points";

    /// <summary>The code of the problem that each of them is.</summary>
    public const string Code = "open_point";

    /// <summary>Most characters of a point.</summary>
    public const int MaxLength = 1000;

    /// <summary>Most points at one place.</summary>
    public const int Most = 500;

    // The steps of a step are those of a group.
    private static readonly string[] Phases = ["prechecks", StepWave.Field, "postchecks"];

    /// <summary>The open points of a document, each with the path at which it stands.</summary>
    internal static IEnumerable<(string Path, string Text)> Of(RawMap runbook) => At(runbook, "", Phases);

    private static IEnumerable<(string Path, string Text)> At(RawMap map, string path, params string[] lists)
    {
        var read = new RawReader(map);
        return read.Texts(Field).Select((text, i) => ($"{path}{Field}[{i}]", text))
            .Concat(lists.SelectMany(list => read.List(list).Select((step, i) => (Step: step as RawMap, Path: $"{path}{list}[{i}].")))
                .SelectMany(s => s.Step is null ? [] : At(s.Step, s.Path, StepWave.Field)));
    }
}
