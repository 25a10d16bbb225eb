using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.StepConnectors;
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

    /// <summary>The directory in which a command finds its copy of the folder.</summary>
    public const string CopyPath = InputFile.StepFolderPath;

    private static readonly ValueShape PathShape = new TextShape("A folder path relative to the runbook.", 180, "^[^/~]",
        "a path relative to the runbook, such as 'playbooks'");

    internal static readonly ValueShape Shape = new UnionShape(
        "A directory to save with the runbook, relative to the runbook file. The step's command or playbook runs in a copy of it.",
        new ObjectShape("A stored folder.",
            new FieldShape("path", PathShape, true),
            new FieldShape("size", new IntegerShape("The size of the folder's saved archive, in bytes.", 0, InputFile.MaxFolderBytes), true),
            new FieldShape("sha256", new TextShape(
                "The SHA-256 digest of the archive.", 64, "^[0-9a-f]{64}$", "a SHA-256 digest in lowercase hex"), true)),
        PathShape);

    /// <summary>Reads a step's folder. Only Ansible steps inherit the runbook's folder.</summary>
    internal static void ReadIntoStep(RunbookStep step, RawMapReader reader)
    {
        var isPlaybook = StepConnectorRegistry.FindByName(step.Connector) is { RequiresFolder: true };
        step.Folder = ReadFromStep(reader) ?? (isPlaybook ? step.Folder : null);
        if (step.Folder is not null && !isPlaybook && reader.HasField("command") && !reader.HasField("cwd"))
            step.Cwd = CopyPath;
    }

    /// <summary>Returns the archive of a planned step's folder, or null if the step has no folder.</summary>
    public static InputFile? FindArchive(PlannedStep step) =>
        step.Files.IsDefault ? null : step.Files.FirstOrDefault(file => file.Input == InputFile.StepFolderInputName);

    /// <summary>Returns whether a working directory is the copy of the folder or one of its subdirectories.</summary>
    internal static bool IsInCopy(string directory) => InputFile.IsInStepFolder(directory);

    /// <summary>Returns an error message if a folder is too large to copy to the hosts of an SSH step, or null.</summary>
    public static string? ValidateSizes(Runbook runbook) => runbook.EnumerateAllSteps().Select(s => s.Step)
        .Where(step => step.Folder?.Size > InputFile.MaxBytes
            && StepConnectorRegistry.FindByName(step.Connector) is { RequiresHosts: true, RequiresFolder: false })
        .Select(step => $"The folder {step.Folder!.Path} is larger than {InputFile.MaxBytes >> 20} MiB, the limit for a folder that is copied to "
            + $"hosts. Use a smaller folder in the step '{step.Name}', or copy the files with an Ansible step.")
        .FirstOrDefault();

    private static StepFolder? ReadFromStep(RawMapReader step) =>
        step.GetMap(Field) is { } stored ? new(stored.GetString("path") ?? "", stored.GetInt32("size") ?? 0, stored.GetString("sha256"))
        : step.GetString(Field) is { } path ? new(path)
        : null;

    internal static void WriteNormalForm(NormalFormWriter json, RunbookStep step)
    {
        if (step.Folder is { Sha256: null } unstored)
            json.WriteString(Field, unstored.Path);
        else if (step.Folder is { } folder)
            json.WriteObject(Field, folder, static (json, folder) =>
            {
                json.WriteString("path", folder.Path);
                json.WriteInteger("size", (int)folder.Size);
                json.WriteString("sha256", folder.Sha256);
            });
    }

    /// <summary>Returns the archive as the input file that a planned step receives.</summary>
    internal InputFile ToInputFile() => new(InputFile.StepFolderInputName, $"{System.IO.Path.GetFileName(Path.TrimEnd('/'))}.tar", Size, Sha256!);

    /// <summary>Returns the distinct folder paths that the runbook's steps refer to and that are not stored yet.</summary>
    public static IReadOnlyList<string> GetUnstoredPaths(Runbook runbook) =>
    [
        .. runbook.EnumerateAllSteps().Select(s => s.Step.Folder).OfType<StepFolder>()
            .Where(f => f.Sha256 is null).Select(f => f.Path).Distinct(StringComparer.Ordinal),
    ];

    /// <summary>Returns the distinct digests of the folders stored with a runbook.</summary>
    public static ImmutableArray<string> GetStoredDigests(Runbook runbook) =>
        [.. runbook.EnumerateAllSteps().Select(s => s.Step.Folder?.Sha256).OfType<string>().Distinct(StringComparer.Ordinal)];

    /// <summary>
    /// Returns the runbook with folder paths replaced by the matching stored folders. Paths without a match are left unchanged.
    /// </summary>
    /// <param name="stored">The stored folders, by path.</param>
    public static Runbook AttachStoredFolders(Runbook runbook, IReadOnlyDictionary<string, StepFolder> stored)
    {
        return runbook with
        {
            Prechecks = [.. runbook.Prechecks.Select(AttachFolder)],
            Steps = [.. runbook.Steps.Select(AttachFolder)],
            Postchecks = [.. runbook.Postchecks.Select(AttachFolder)],
        };

        RunbookStep AttachFolder(RunbookStep step) =>
            step.Folder is { Sha256: null, Path: var path } && stored.GetValueOrDefault(path) is { } folder ? step with { Folder = folder } : step;
    }

    public static IReadOnlyDictionary<string, StepFolder> GetStoredFoldersByPath(Runbook runbook) =>
        runbook.EnumerateAllSteps().Select(s => s.Step.Folder).OfType<StepFolder>()
            .Where(f => f.Sha256 is not null).DistinctBy(f => f.Path).ToDictionary(f => f.Path, StringComparer.Ordinal);

    /// <summary>Returns the directories of the playbooks that run in a folder. The folder itself is an empty string.</summary>
    internal static IReadOnlyList<string> FindPlaybookDirectories(Runbook runbook, string folderPath) =>
    [
        .. runbook.EnumerateAllSteps().Select(s => s.Step).Where(step => step.Folder?.Path == folderPath)
            .SelectMany(step => StepConnectorRegistry.FindByName(step.Connector)?.FindPlaybookDirectories(step.Command) ?? [])
            .Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal),
    ];
}
