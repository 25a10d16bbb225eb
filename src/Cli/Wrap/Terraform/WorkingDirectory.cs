using Cavra.Actors.Cli.Wrap.Calls;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Runbooks.Clouds.Terraform;

namespace Cavra.Actors.Cli.Wrap.Terraform;

/// <summary>A root module on this machine, with the workspace and the backend that its <c>.terraform</c> directory selects.</summary>
internal sealed class WorkingDirectory(CliContext console, TerraformCommand command)
{
    /// <summary>The real tool's record of its backend, which can contain secrets.</summary>
    internal const string SavedBackendName = "terraform.tfstate";

    /// <summary>Holds the values of <c>-backend-config</c> from a wrapped <c>init</c>, one per file.</summary>
    internal const string BackendOptionsName = "cavra-backend";

    private const string SettingExtension = ".setting";

    internal string Root { get; } = Path.TrimEndingDirectorySeparator(Path.GetFullPath(command.Directory ?? ".", console.CurrentDirectory));

    internal string DataDirectory => GetFullPath(ReadVariable("TF_DATA_DIR") ?? ".terraform");

    internal bool IsWorkspaceOverridden => ReadVariable("TF_WORKSPACE") is not null;

    internal string Workspace => ReadVariable("TF_WORKSPACE") ?? ReadLine(WorkspaceFile) ?? "default";

    internal bool HasSavedBackend => File.Exists(SavedBackendPath);

    private string WorkspaceFile => Path.Join(DataDirectory, "environment");

    private string NewWorkspaceFile => Path.Join(DataDirectory, "cavra-new-workspace");

    private string SavedBackendPath => Path.Join(DataDirectory, SavedBackendName);

    private string BackendOptionsDirectory => Path.Join(DataDirectory, BackendOptionsName);

    internal List<string> Texts => field ??= Directory.Exists(Root)
        ? [.. Directory.EnumerateFiles(Root).Where(TerraformBackend.IsConfigurationFile).Select(File.ReadAllText)]
        : throw new ProgramFailureException($"the directory {Root} does not exist");

    internal string GetFullPath(string path) => Path.GetFullPath(path, Root);

    internal bool IsNewWorkspace(string name) => ReadLine(NewWorkspaceFile) == name;

    /// <param name="isNew">Whether the user has asked to create it, which confirms that its state starts empty.</param>
    internal void SelectWorkspace(string name, bool isNew)
    {
        Directory.CreateDirectory(DataDirectory);
        File.WriteAllText(WorkspaceFile, name);
        if (isNew)
            File.WriteAllText(NewWorkspaceFile, name);
    }

    /// <summary>The worker makes the exact check. This one spares a request in the plain cases.</summary>
    internal bool MayHaveRemoteState() => TerraformBackend.FromModule(Texts) is { } backend
        ? backend.Type != "local"
        : Texts.Select(TerraformBackend.RemoveComments)
            .Any(text => text.Contains("backend", StringComparison.Ordinal) || text.Contains("cloud", StringComparison.Ordinal));

    /// <summary>Like the real tool, this copies a file's settings now, and keeps the earlier options if it gets none.</summary>
    internal void SaveBackendOptions(List<string> values, bool forgetsEarlier)
    {
        if (values.Find(value => !value.Contains('=', StringComparison.Ordinal) && !File.Exists(GetFullPath(value))) is { } missing)
            throw new ProgramFailureException($"the file {missing} does not exist");
        if (forgetsEarlier && HasSavedBackend)
            File.Delete(SavedBackendPath);
        if ((forgetsEarlier || values.Count > 0) && Directory.Exists(BackendOptionsDirectory))
            Directory.Delete(BackendOptionsDirectory, recursive: true);

        foreach (var (index, value) in values.Index())
        {
            PrivateFile.CreateFolder(BackendOptionsDirectory);
            var name = Path.Join(BackendOptionsDirectory, index.ToString("D3", CultureInfo.InvariantCulture));
            if (value.Contains('=', StringComparison.Ordinal))
                PrivateFile.WriteAtomically(name + SettingExtension, value);
            else
                PrivateFile.WriteAtomically(name + (Path.GetExtension(value) == ".json" ? ".json" : ".hcl"), File.ReadAllText(GetFullPath(value)));
        }
    }

    /// <summary>Returns where the state is, or null if only the real tool can tell.</summary>
    internal string? FindLocation()
    {
        if (command.Find(TerraformOptions.BackendConfig) is not null)
            return null;
        if (!Directory.Exists(BackendOptionsDirectory))
            return (HasSavedBackend ? ReadSavedBackend() : TerraformBackend.FromModule(Texts))?.FormatLocation();

        var backend = TerraformBackend.FromModule(Texts);
        foreach (var file in Directory.EnumerateFiles(BackendOptionsDirectory).Order(StringComparer.Ordinal))
        {
            var value = Path.GetExtension(file) == SettingExtension ? File.ReadAllText(file) : Path.GetFileName(file);
            backend = backend?.WithOption(value, _ => File.ReadAllText(file));
        }

        return backend?.FormatLocation();
    }

    private static string? ReadLine(string path) => File.Exists(path) && File.ReadAllText(path).Trim() is { Length: > 0 } line ? line : null;

    private string? ReadVariable(string name) => console.GetVariable(name) is { Length: > 0 } value ? value : null;

    private TerraformBackend? ReadSavedBackend()
    {
        var file = JsonSerializer.Deserialize(File.ReadAllBytes(SavedBackendPath), TerraformJsonContext.Default.SavedBackendFile);
        if (file?.Backend is not { Type: { } type, Config: { } config })
            return null;
        var settings = TerraformBackend.LocationNames.Where(name => config.GetValueOrDefault(name) is not null)
            .ToImmutableDictionary(name => name, name => config[name]!.ToString(), StringComparer.Ordinal);
        return new(type, settings);
    }
}
