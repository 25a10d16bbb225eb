using System.Collections;
using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using Cavra.Actors.Cli.Runs.AdHoc.Folders;
using Cavra.Actors.Cli.Wrap.Calls;
using Cavra.Actors.Cli.Wrap.Files;
using Cavra.Actors.Policy.SensitiveReads;
using Cavra.Actors.Runbooks.Clouds.Terraform;

namespace Cavra.Actors.Cli.Wrap.Terraform;

/// <summary>Packs a working copy and its variables in memory, in the layout that the worker's <c>run.sh</c> expects.</summary>
internal sealed class ModuleArchive(CallContext context, WorkingDirectory directory)
{
    private const int MaxBytes = 256 << 20;
    private const int MaxShownPaths = 12;
    private const string SealedPrefix = "sealed/";
    private const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>These choose a place or decrypt the state. The worker's script accepts the same names.</summary>
    private static readonly string[] Settings =
        ["TF_ENCRYPTION", "AWS_REGION", "AWS_DEFAULT_REGION", "GOOGLE_PROJECT", "GOOGLE_REGION", "GOOGLE_ZONE", "ARM_SUBSCRIPTION_ID"];

    private readonly SortedDictionary<string, (byte[] Content, bool IsExecutable)> _entries = new(StringComparer.Ordinal);
    private readonly ModuleScanner _scanner = new(directory.Root);

    /// <summary>Maps each path that the worker expects to the local file with its content.</summary>
    private readonly Dictionary<string, string> _files = new(StringComparer.Ordinal);

    /// <summary>The local files that the worker keeps in memory, like credential files.</summary>
    private readonly HashSet<string> _sealedFiles = new(StringComparer.Ordinal);

    private readonly CredentialFileDetector _credentials = new([]);
    private readonly SecretVariableFinder _secrets = new(directory.Texts);
    private readonly List<string> _variables = [];
    private ModuleFileSelector? _selection;
    private long _size;

    /// <summary>Takes the values out of the command, which is stored and shown. Returns the command that the worker runs.</summary>
    internal TerraformCommand AddVariables(TerraformCommand command)
    {
        AddEnvironment();
        foreach (var file in Directory.EnumerateFiles(directory.Root).Where(IsLoadedAutomatically))
            AddVariableFile(Path.GetFileName(file));

        var position = 0;
        var operands = command is { Verb: "state push", Operands: [var state] } ? [AddFile(state)] : command.Operands;
        return command with { Options = [.. command.Options.Select(ConvertOption)], Operands = operands };

        string ConvertOption(string option)
        {
            var value = TerraformCommand.GetValue(option);
            return TerraformCommand.GetName(option) switch
            {
                "-var" => $"-var={AddValue(value, position++)}",
                "-var-file" => $"-var-file={AddVariableFile(value)}",
                ("-target-file" or "-exclude-file") and var name => $"{name}={AddFile(value)}",
                _ => option,
            };
        }
    }

    internal async Task AddModuleAsync()
    {
        _scanner.AddModule(directory.Root);
        _selection = new(_scanner, context.Settings, directory.Root);
        await _selection.SelectAsync(context.Api.CancellationToken);
        foreach (var file in _selection.Files.Where(file => !FolderPaths.IsAtOrBelow(file, directory.DataDirectory)))
            _files[file] = file;
        AddDataDirectory();

        // A module can read the names of its directories, as in basename(dirname(path.cwd)).
        var start = context.Console.CurrentDirectory;
        var top = ModuleFileSelector.FindCommonDirectory(directory.GetFullPath("../../.."), _files.Keys.Append(Path.GetFullPath("..", start)));
        Add("sealed/start", Path.GetRelativePath(top, start));
        Add($"files/{Path.GetRelativePath(top, start)}/.cavra/start", "");
        foreach (var (path, source) in _files)
            AddContent($"files/{Path.GetRelativePath(top, path)}", source);

        Add(TerraformSteps.SecretsEntry, string.Join('\n', _secrets.Values));
        if (_entries[TerraformSteps.SecretsEntry].Content.Length > TerraformSteps.MaxSecretsBytes)
            throw new CliFailureException($"the secret variables exceed {TerraformSteps.MaxSecretsBytes >> 20} MiB, so nothing was sent.");
    }

    internal byte[] ComputeHash()
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var (name, entry) in _entries)
        {
            hash.AppendData(Encoding.UTF8.GetBytes($"{name}\0{entry.IsExecutable}\0"));
            hash.AppendData(SHA256.HashData(entry.Content));
        }

        return hash.GetHashAndReset();
    }

    /// <summary>The archive's hash is part of the run, so a random entry keeps it from confirming a guess at a secret.</summary>
    internal byte[] Pack()
    {
        using var archive = new MemoryStream();
        using (var compressed = new GZipStream(archive, CompressionLevel.Fastest, leaveOpen: true))
        using (var writer = new TarWriter(compressed, TarEntryFormat.Pax))
        {
            var ordered = _entries.OrderBy(entry => entry.Key != TerraformSteps.SecretsEntry);
            foreach (var (name, entry) in ordered.Append(new("sealed/salt", (RandomNumberGenerator.GetBytes(32), false))))
            {
                using var content = new MemoryStream(entry.Content);
                var mode = Private | UnixFileMode.GroupRead | UnixFileMode.OtherRead;
                mode |= entry.IsExecutable ? UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute : UnixFileMode.None;
                writer.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, name) { DataStream = content, Mode = mode });
                if (name.StartsWith(SealedPrefix + "files/", StringComparison.Ordinal))
                    writer.WriteEntry(new PaxTarEntry(TarEntryType.SymbolicLink, name[SealedPrefix.Length..]) { LinkName = name });
            }
        }

        return archive.ToArray();
    }

    internal string Describe()
    {
        var variables = _variables.Count > 0 ? $"; variables: {string.Join(", ", FolderOptions.Shorten(_variables, MaxShownPaths))}" : "";
        var omitted = _selection!.Omitted.Count > 0 ? $"; not sent: {FormatPaths(_selection.Omitted)}" : "";
        return $"sending {_files.Count} files, sealed, from {FormatPaths(_selection.Tops)}{variables}{omitted}";
    }

    private static bool IsLoadedAutomatically(string path) => Path.GetFileName(path) is "terraform.tfvars" or "terraform.tfvars.json"
        || path.EndsWith(".auto.tfvars", StringComparison.Ordinal) || path.EndsWith(".auto.tfvars.json", StringComparison.Ordinal);

    private string FormatPaths(IEnumerable<string> paths)
    {
        var names = paths.Select(path => Path.GetRelativePath(context.Console.CurrentDirectory, path)).Select(name => name == "." ? "./" : name);
        return string.Join(", ", FolderOptions.Shorten([.. names], MaxShownPaths));
    }

    private void AddEnvironment()
    {
        var names = Environment.GetEnvironmentVariables().Cast<DictionaryEntry>().Select(entry => (string)entry.Key)
            .Where(name => name.StartsWith("TF_VAR_", StringComparison.Ordinal) || name.StartsWith("TF_HTTP_", StringComparison.Ordinal)
                || Settings.Contains(name));
        foreach (var name in names.Order(StringComparer.Ordinal))
        {
            if (!name.All(c => char.IsAsciiLetterOrDigit(c) || c == '_'))
                throw new CliFailureException($"a worker cannot set the variable {name}, so nothing was sent. Pass its value with -var.");
            var value = Environment.GetEnvironmentVariable(name)!;
            Add($"sealed/env/{name}", value);
            _secrets.AddValue(name.StartsWith("TF_VAR_", StringComparison.Ordinal) ? name["TF_VAR_".Length..] : name, value);
            _scanner.AddPath(value, directory.Root);
            _variables.Add(name);
        }

        // The cloud's own AWS_REGION would take precedence.
        if (_entries.TryGetValue("sealed/env/AWS_DEFAULT_REGION", out var region))
            _entries.TryAdd("sealed/env/AWS_REGION", region);
    }

    /// <summary>Returns the variable's name.</summary>
    private string AddValue(string assignment, int position)
    {
        if (assignment.Split('=', 2) is not [var name, var value])
            throw new ProgramFailureException("-var takes NAME=VALUE");
        Add(FormattableString.Invariant($"sealed/var/{position}"), value);
        _secrets.AddValue(name, value);
        _scanner.AddPath(value, directory.Root);
        _variables.Add(name);
        return name;
    }

    private string AddVariableFile(string path)
    {
        var argument = AddFile(path);
        var text = File.ReadAllText(directory.GetFullPath(path));
        _scanner.AddPaths(text, directory.Root);
        _secrets.AddFile(text);
        _variables.Add(path);
        return argument;
    }

    /// <summary>Returns the path as the worker's command must spell it.</summary>
    private string AddFile(string path)
    {
        var source = directory.GetFullPath(path);
        if (!File.Exists(source))
            throw new ProgramFailureException($"the file {path} does not exist");
        if (source.Split('/') is ["", "proc", ..] or ["", "dev", not "shm", ..])
            throw new CliFailureException($"{path} is not a regular file, so nothing was sent. Name a file, or use TF_VAR_ variables.");

        var argument = Path.IsPathRooted(path) ? FormattableString.Invariant($".cavra/{_files.Count}/{Path.GetFileName(path)}") : path;
        _files[directory.GetFullPath(argument)] = source;
        _sealedFiles.Add(source);
        return argument;
    }

    /// <summary>The backend's settings choose the state. The downloaded modules spare the worker a way to their registries.</summary>
    private void AddDataDirectory()
    {
        var everything = new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.None };
        var files = new[] { WorkingDirectory.BackendOptionsName, "modules" }.Select(name => Path.Join(directory.DataDirectory, name))
            .Where(Directory.Exists).SelectMany(folder => Directory.EnumerateFiles(folder, "*", everything))
            .Append(Path.Join(directory.DataDirectory, WorkingDirectory.SavedBackendName));
        foreach (var file in files.Where(file => File.Exists(file) && CallFile.Resolve(file).Exists))
        {
            var name = Path.GetRelativePath(directory.DataDirectory, file);
            if (!name.Split('/').Contains(".git"))
                _files[Path.Join(directory.Root, ".terraform", name)] = file;
            if (!name.StartsWith("modules/", StringComparison.Ordinal))
                _sealedFiles.Add(file);
        }
    }

    private void Add(string name, string text) => _entries[name] = (Encoding.UTF8.GetBytes(text), false);

    private void AddContent(string name, string source)
    {
        var file = CallFile.Resolve(source);
        _size += file.Length;
        if (_size > MaxBytes)
            throw new CliFailureException($"the module's files exceed {MaxBytes >> 20} MiB, so nothing was sent. Start the wrapper with --exclude PATH.");

        // A named pipe looks like an empty file, and would block.
        var content = file.Length == 0 ? [] : File.ReadAllBytes(source);
        var isExecutable = !OperatingSystem.IsWindows() && file.UnixFileMode.HasFlag(UnixFileMode.UserExecute);

        // A worker's folder in memory may forbid running programs.
        var isCredential = !isExecutable && _credentials.IsCredentialFile("/folder/" + Path.GetFileName(source));
        if (!SavedPlan.IsSavedPlan(content))
            _entries[isCredential || _sealedFiles.Contains(source) ? SealedPrefix + name : name] = (content, isExecutable);
    }
}
