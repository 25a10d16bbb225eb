using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>A folder next to a runbook that is sent with a step as a single archive.</summary>
/// <param name="Path">The folder's path, relative to the runbook.</param>
/// <param name="Size">The archive size in bytes.</param>
/// <param name="Sha256">The archive's digest, or null until the folder is stored with the runbook.</param>
public sealed record StepFolder(string Path, long Size = 0, string? Sha256 = null)
{
    /// <summary>The name of the step field that specifies the folder.</summary>
    public const string Field = "folder";

    private static readonly Shape Text = new TextShape("A folder path relative to the runbook.", 180, "^[^/~]",
        "a path relative to the runbook, such as 'playbooks'");

    internal static readonly Shape Shape = new EitherShape(
        "For Ansible steps, the path of the folder that contains the playbooks, relative to the runbook file. The folder is saved with the runbook.",
        new MapShape("A stored folder.",
            new FieldShape("path", Text, true),
            new FieldShape("size", new IntegerShape("The archive size in bytes.", 0, InputFile.MaxBytes), true),
            new FieldShape("sha256", new TextShape(
                "The SHA-256 digest of the archive.", 64, "^[0-9a-f]{64}$", "a SHA-256 digest in lowercase hex"), true)),
        Text);

    internal static StepFolder? Read(RawReader step) =>
        step.Map(Field) is { } stored ? new(stored.Text("path") ?? "", stored.Int("size") ?? 0, stored.Text("sha256"))
        : step.Text(Field) is { } path ? new(path)
        : null;

    internal static void Write(NormalFormWriter json, RunbookStep step)
    {
        if (step.Folder is { Sha256: null } written)
            json.Text(Field, written.Path);
        else if (step.Folder is { } folder)
            json.Object(Field, folder, static (json, folder) =>
            {
                json.Text("path", folder.Path);
                json.Number("size", (int)folder.Size);
                json.Text("sha256", folder.Sha256);
            });
    }

    /// <summary>Returns the archive as the input file that a planned step receives.</summary>
    internal InputFile AsFile() => new(InputFile.OfStep, $"{System.IO.Path.GetFileName(Path.TrimEnd('/'))}.tar", Size, Sha256!);

    /// <summary>Returns the distinct folder paths that the runbook's steps refer to and that are not stored yet.</summary>
    public static IReadOnlyList<string> Open(Runbook runbook) =>
    [
        .. runbook.Numbered().Select(s => s.Step.Folder).OfType<StepFolder>()
            .Where(f => f.Sha256 is null).Select(f => f.Path).Distinct(StringComparer.Ordinal),
    ];

    /// <summary>Returns the distinct digests of the folders stored with a runbook.</summary>
    public static ImmutableArray<string> Digests(Runbook runbook) =>
        [.. runbook.Numbered().Select(s => s.Step.Folder?.Sha256).OfType<string>().Distinct(StringComparer.Ordinal)];

    /// <summary>
    /// Returns the runbook with folder paths replaced by the matching stored folders. Paths without a match are left unchanged.
    /// </summary>
    /// <param name="stored">The stored folders, by path.</param>
    public static Runbook Settle(Runbook runbook, IReadOnlyDictionary<string, StepFolder> stored)
    {
        return runbook with
        {
            Prechecks = [.. runbook.Prechecks.Select(Settled)],
            Steps = [.. runbook.Steps.Select(Settled)],
            Postchecks = [.. runbook.Postchecks.Select(Settled)],
        };

        RunbookStep Settled(RunbookStep step) =>
            step.Folder is { Sha256: null, Path: var path } && stored.GetValueOrDefault(path) is { } folder ? step with { Folder = folder } : step;
    }

    public static IReadOnlyDictionary<string, StepFolder> Of(Runbook runbook) => runbook.Numbered().Select(s => s.Step.Folder).OfType<StepFolder>()
        .Where(f => f.Sha256 is not null).DistinctBy(f => f.Path).ToDictionary(f => f.Path, StringComparer.Ordinal);
}
