using System.Collections.Frozen;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Rules;

/// <summary>Thrown when a policy file is invalid. Servers refuse to start with an invalid policy file.</summary>
public sealed class PolicyDataException(string path, IReadOnlyList<RunbookProblem> problems)
    : Exception($"The policy file {path} is invalid: " + string.Join(" ", problems.Select(FormatProblem)))
{
    /// <summary>The errors in the policy file, with their locations.</summary>
    public IReadOnlyList<RunbookProblem> Problems { get; } = problems;

    private static string FormatProblem(RunbookProblem problem) =>
        $"line {problem.Line}, column {problem.Column}: {(problem.Path.Length > 0 ? problem.Path + ": " : "")}{problem.Message}";
}

/// <summary>
/// Provides the active policy. If <c>CAVRA_POLICY__DATA</c> names a file, that file applies to all tenants and is checked for changes on
/// access, at most once a second. A valid change takes effect immediately. An invalid change is reported in <see cref="Problem"/>, and the
/// last valid policy stays active. Without a file, each tenant uses the policy that its admins accepted, or else the built-in policy.
/// </summary>
public sealed class PolicyDataProvider
{
    /// <summary>The minimum time between checks of the policy file.</summary>
    public static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private readonly string? _path;
    private readonly TimeProvider _time;
    private readonly Lock _lock = new();
    private volatile PolicyData _current;
    private (DateTime Written, long Length) _fileStamp;
    private readonly Action<string?>? _onChanged;
    private readonly Action<PolicyData>? _onLoaded;
    private string? _fileProblem;
    private long _lastPollTimestamp;
    private volatile TenantPolicySnapshot _accepted = new(FrozenDictionary<TenantId, PolicyData>.Empty, null);

    private PolicyDataProvider(string? path, TimeProvider time, Action<string?>? onChanged, Action<PolicyData>? onLoaded)
    {
        _onChanged = onChanged;
        _onLoaded = onLoaded;
        _path = path;
        _time = time;
        _lastPollTimestamp = time.GetTimestamp();
        _current = path is null
            ? PolicyData.Default
            : ReadPolicyFile(path, out _fileStamp, out var problems) ?? throw new PolicyDataException(path, problems);
        onLoaded?.Invoke(_current);
    }

    /// <summary>Opens a policy file, or uses the built-in policy if <paramref name="path"/> is null.</summary>
    /// <param name="onChanged">
    /// Called when the file changes, with null if the new content is active or with <see cref="Problem"/> if it is invalid.
    /// </param>
    /// <param name="onLoaded">Called with the policy each time the file is read successfully.</param>
    /// <exception cref="PolicyDataException">The file is unreadable or invalid.</exception>
    public static PolicyDataProvider Open(string? path, TimeProvider time, Action<string?>? onChanged = null, Action<PolicyData>? onLoaded = null) =>
        new(string.IsNullOrWhiteSpace(path) ? null : path, time, onChanged, onLoaded);

    /// <summary>The policy file that applies to all tenants, or null if each tenant's admins accept their own policy.</summary>
    public string? FilePath => _path;

    /// <summary>
    /// Whether the installation is known to be newer than release 1.3.0. A file does not tell its age, so only then does it get the whole preset.
    /// </summary>
    public bool IsNewInstallation { get; set; }

    /// <summary>The reason why the latest policy is not active, or null if it is active.</summary>
    public string? Problem => _path is null ? _accepted.Problem : _fileProblem;

    /// <summary>The active policy. Reloads the file if it has changed.</summary>
    public PolicyData Current
    {
        get
        {
            if (_path is not null && _time.GetElapsedTime(Volatile.Read(ref _lastPollTimestamp)) >= PollInterval)
                ReloadIfChanged(_path);
            return IsNewInstallation ? _current.WithWholePreset : _current;
        }
    }

    /// <summary>Returns the active policy for a tenant.</summary>
    public PolicyData GetForTenant(TenantId tenant) =>
        _path is null && _accepted.Tenants.TryGetValue(tenant, out var tenantPolicy) ? tenantPolicy : Current;

    /// <summary>Replaces the policies that tenant admins have accepted.</summary>
    /// <param name="problem">A description of any accepted policy that is unusable, or null.</param>
    public void SetTenantPolicies(FrozenDictionary<TenantId, PolicyData> tenants, string? problem) => _accepted = new(tenants, problem);

    private void ReloadIfChanged(string path)
    {
        lock (_lock)
        {
            if (_time.GetElapsedTime(_lastPollTimestamp) < PollInterval)
                return;
            Volatile.Write(ref _lastPollTimestamp, _time.GetTimestamp());
            var file = new FileInfo(path);
            if (file.Exists && (file.LastWriteTimeUtc, file.Length) == _fileStamp)
                return;
            if (ReadPolicyFile(path, out var fileStamp, out var problems) is { } data)
            {
                _current = data;
                _fileProblem = null;
                _onLoaded?.Invoke(data);
            }
            else
            {
                _fileProblem = new PolicyDataException(path, problems).Message;
            }

            _fileStamp = fileStamp;
            _onChanged?.Invoke(_fileProblem);
        }
    }

    private static PolicyData? ReadPolicyFile(string path, out (DateTime Written, long Length) fileStamp, out IReadOnlyList<RunbookProblem> problems)
    {
        fileStamp = default;
        try
        {
            var file = new FileInfo(path);
            fileStamp = (file.LastWriteTimeUtc, file.Length);
            var text = TextFileDecoder.Decode(System.IO.File.ReadAllBytes(path));
            return PolicyData.LoadStored(text, out problems, path);
        }
        catch (TextFileException error)
        {
            problems = [new RunbookProblem(error.Line, error.Column, "", error.Message)];
            return null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            problems = [new RunbookProblem(1, 1, "", error.Message)];
            return null;
        }
    }

    private sealed record TenantPolicySnapshot(FrozenDictionary<TenantId, PolicyData> Tenants, string? Problem);
}
