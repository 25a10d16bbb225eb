using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>
/// Finds open points: decisions that an import left to the author because they affect what runs, such as step order, hosts, a condition or
/// a missing command. They are listed under <see cref="Field"/> on the runbook or on a step. The runbook is rejected until the author
/// resolves and deletes them.
/// </summary>
public static class ImportOpenPoints
{
    /// <summary>The runbook or step field that lists open points.</summary>
    public const string Field = "open_points";

    /// <summary>The validation error code reported for each open point.</summary>
    public const string ErrorCode = "open_point";

    /// <summary>The maximum length of one open point, in characters.</summary>
    public const int MaxLength = 1000;

    /// <summary>The maximum number of open points in one list.</summary>
    public const int MaxCount = 500;

    // The top-level step lists. A nested step list belongs to a step group.
    private static readonly string[] PhaseFields = ["prechecks", StepWave.Field, "postchecks"];

    /// <summary>Returns every open point in a runbook document, with its path.</summary>
    internal static IEnumerable<(string Path, string Text)> FindAll(RawMap runbook) => FindRecursively(runbook, "", PhaseFields);

    private static IEnumerable<(string Path, string Text)> FindRecursively(RawMap map, string path, params string[] listFields)
    {
        var reader = new RawMapReader(map);
        return reader.GetStringList(Field).Select((text, i) => ($"{path}{Field}[{i}]", text))
            .Concat(listFields.SelectMany(list => reader.GetList(list).Select((step, i) => (Step: step as RawMap, Path: $"{path}{list}[{i}].")))
                .SelectMany(s => s.Step is null ? [] : FindRecursively(s.Step, s.Path, StepWave.Field)));
    }
}
