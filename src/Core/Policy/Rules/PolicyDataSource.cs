using System.Collections.Frozen;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Policy.Rules;

/// <summary>Policy data that cannot be used; hosts refuse to start with it.</summary>
public sealed class PolicyDataException(string path, IReadOnlyList<RunbookProblem> problems)
    : Exception($"The policy file {path} is invalid: " + string.Join(" ", problems.Select(Sentence)))
{
    /// <summary>What is wrong, with places.</summary>
    public IReadOnlyList<RunbookProblem> Problems { get; } = problems;

    private static string Sentence(RunbookProblem problem) =>
        $"line {problem.Line}, column {problem.Column}: {(problem.Path.Length > 0 ? problem.Path + ": " : "")}{problem.Message}";
}

/// <summary>
/// The policy data in force. With a file (setting <c>CAVRA_POLICY__DATA</c>) it counts for everybody: it is looked at again at most once a second
/// when someone asks; a changed file that is good takes effect at once with its new revision, a bad one is reported in <see cref="Problem"/> and the
/// last good data stay. Without one each tenant has what its admins accepted, or else the data shipped with this build.
/// </summary>
public sealed class PolicyDataSource
{
    /// <summary>Least time between two looks at the file.</summary>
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

    /// <summary>
    /// Opens a file, or the data shipped with this build when <paramref name="path"/> is null. Throws <see cref="PolicyDataException"/> when it
    /// cannot be used.
    /// </summary>
    /// <param name="changed">Called when the file changed: with null when the new content is in force, else with <see cref="Problem"/>.</param>
    /// <param name="loaded">Called with the data each time the file was read successfully.</param>
    public static PolicyDataSource Open(string? path, TimeProvider time, Action<string?>? changed = null, Action<PolicyData>? loaded = null) =>
        new(string.IsNullOrWhiteSpace(path) ? null : path, time, changed, loaded);

    /// <summary>The file that is in force for everybody; null when policy is accepted by admins.</summary>
    public string? File => _path;

    /// <summary>Why the newest content is not in force, or null.</summary>
    public string? Problem => _path is null ? _accepted.Problem : _unread;

    /// <summary>The data in force.</summary>
    public PolicyData Current
    {
        get
        {
            if (_path is not null && _time.GetElapsedTime(Volatile.Read(ref _lookedAt)) >= LookInterval)
                Look(_path);
            return _current;
        }
    }

    /// <summary>The data in force for a tenant.</summary>
    public PolicyData Of(TenantId tenant) => _path is null && _accepted.Tenants.TryGetValue(tenant, out var own) ? own : Current;

    /// <summary>Takes over what the admins of tenants accepted.</summary>
    /// <param name="problem">What of it cannot be used, or null.</param>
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
