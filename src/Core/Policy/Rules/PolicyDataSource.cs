using System.Collections.Frozen;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Policy.Rules;

/// <summary>Thrown when a policy file is invalid. Servers refuse to start with an invalid policy file.</summary>
public sealed class PolicyDataException(string path, IReadOnlyList<RunbookProblem> problems)
    : Exception($"The policy file {path} is invalid: " + string.Join(" ", problems.Select(Sentence)))
{
    /// <summary>The errors in the policy file, with their locations.</summary>
    public IReadOnlyList<RunbookProblem> Problems { get; } = problems;

    private static string Sentence(RunbookProblem problem) =>
        $"line {problem.Line}, column {problem.Column}: {(problem.Path.Length > 0 ? problem.Path + ": " : "")}{problem.Message}";
}

/// <summary>
/// Provides the active policy. If <c>CAVRA_POLICY__DATA</c> names a file, that file applies to all tenants and is checked for changes on
/// access, at most once a second. A valid change takes effect immediately. An invalid change is reported in <see cref="Problem"/>, and the
/// last valid policy stays active. Without a file, each tenant uses the policy that its admins accepted, or else the built-in policy.
/// </summary>
public sealed class PolicyDataSource
{
    /// <summary>The minimum time between checks of the policy file.</summary>
    public static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(1);

    private readonly string? _path;
    private readonly TimeProvider _time;
    private readonly Lock _gate = new();
    private volatile PolicyData _current;
    private (DateTime Written, long Length) _seen;
    private readonly Action<string?>? _changed;
    private readonly Action<PolicyData>? _loaded;
    private string? _unread;
    private long _lookedAt;
    private volatile State _accepted = new(FrozenDictionary<TenantId, PolicyData>.Empty, null);

    private PolicyDataSource(string? path, TimeProvider time, Action<string?>? changed, Action<PolicyData>? loaded)
    {
        _changed = changed;
        _loaded = loaded;
        _path = path;
        _time = time;
        _lookedAt = time.GetTimestamp();
        _current = path is null ? PolicyData.Default : Read(path, out _seen, out var problems) ?? throw new PolicyDataException(path, problems);
        loaded?.Invoke(_current);
    }

    /// <summary>Opens a policy file, or uses the built-in policy if <paramref name="path"/> is null.</summary>
    /// <param name="changed">
    /// Called when the file changes, with null if the new content is active or with <see cref="Problem"/> if it is invalid.
    /// </param>
    /// <param name="loaded">Called with the policy each time the file is read successfully.</param>
    /// <exception cref="PolicyDataException">The file is unreadable or invalid.</exception>
    public static PolicyDataSource Open(string? path, TimeProvider time, Action<string?>? changed = null, Action<PolicyData>? loaded = null) =>
        new(string.IsNullOrWhiteSpace(path) ? null : path, time, changed, loaded);

    /// <summary>The policy file that applies to all tenants, or null if each tenant's admins accept their own policy.</summary>
    public string? File => _path;

    /// <summary>The reason why the latest policy is not active, or null if it is active.</summary>
    public string? Problem => _path is null ? _accepted.Problem : _unread;

    /// <summary>The active policy. Reloads the file if it has changed.</summary>
    public PolicyData Current
    {
        get
        {
            if (_path is not null && _time.GetElapsedTime(Volatile.Read(ref _lookedAt)) >= LookInterval)
                Look(_path);
            return _current;
        }
    }

    /// <summary>Returns the active policy for a tenant.</summary>
    public PolicyData Of(TenantId tenant) => _path is null && _accepted.Tenants.TryGetValue(tenant, out var own) ? own : Current;

    /// <summary>Replaces the policies that tenant admins have accepted.</summary>
    /// <param name="problem">A description of any accepted policy that is unusable, or null.</param>
    public void Accept(FrozenDictionary<TenantId, PolicyData> tenants, string? problem) => _accepted = new(tenants, problem);

    private void Look(string path)
    {
        lock (_gate)
        {
            if (_time.GetElapsedTime(_lookedAt) < LookInterval)
                return;
            Volatile.Write(ref _lookedAt, _time.GetTimestamp());
            var file = new FileInfo(path);
            if (file.Exists && (file.LastWriteTimeUtc, file.Length) == _seen)
                return;
            if (Read(path, out var seen, out var problems) is { } data)
            {
                _current = data;
                _unread = null;
                _loaded?.Invoke(data);
            }
            else
            {
                _unread = new PolicyDataException(path, problems).Message;
            }

            _seen = seen;
            _changed?.Invoke(_unread);
        }
    }

    private static PolicyData? Read(string path, out (DateTime Written, long Length) seen, out IReadOnlyList<RunbookProblem> problems)
    {
        seen = default;
        try
        {
            var file = new FileInfo(path);
            seen = (file.LastWriteTimeUtc, file.Length);
            var text = System.IO.File.ReadAllText(path, new UTF8Encoding(false, throwOnInvalidBytes: true));
            return PolicyData.LoadInForce(text, out problems, path);
        }
        catch (DecoderFallbackException error)
        {
            problems = [Utf8Problem.Find(System.IO.File.ReadAllBytes(path)) ?? new RunbookProblem(1, 1, "", error.Message)];
            return null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            problems = [new RunbookProblem(1, 1, "", error.Message)];
            return null;
        }
    }

    private sealed record State(FrozenDictionary<TenantId, PolicyData> Tenants, string? Problem);
}
