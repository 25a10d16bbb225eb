using Cavra.Actors.Redaction.Secrets;

namespace Cavra.Actors.Redaction;

/// <summary>
/// Masks secrets in the output of one step: the values registered with it, in every form of docs/reference/redaction.md, and whatever
/// the rules find. Its streams share what is registered and counted; each may be used from a thread of its own.
/// </summary>
/// <param name="rules">What to find beside registered values.</param>
public sealed class Redactor(RedactionRules rules) : IDisposable
{
    /// <summary>What stands in place of a secret.</summary>
    internal static ReadOnlySpan<byte> Mask => "***"u8;

    /// <summary>Values of fewer characters are refused: masking them would hide half of every output.</summary>
    public const int ShortestSecret = SecretForms.Shortest;

    /// <summary>Longest value in bytes.</summary>
    public const int LongestSecret = 64 * 1024;

    /// <summary>Most values registered at once.</summary>
    public const int MostSecrets = 64;

    // Never disposed: it holds nothing.
    private static readonly SecretAutomaton None = SecretAutomaton.Of([]);
    private readonly List<Registration> _registered = [];
    private readonly SortedDictionary<string, long> _counts = new(StringComparer.Ordinal);
    private SecretAutomaton? _automaton;
    private RedactionStream? _idle;

    internal RedactionRules Rules { get; } = rules;

    internal Lock Gate { get; } = new();

    /// <summary>Whether any value is registered.</summary>
    public bool HasValues
    {
        get
        {
            lock (Gate)
                return _registered.Count > 0;
        }
    }

    /// <summary>How often each rule masked something: ids of rules, <c>value:ID</c> for registered values. In the order of their ids.</summary>
    public ImmutableArray<RedactionCount> Counts
    {
        get
        {
            lock (Gate)
                return [.. _counts.Select(c => new RedactionCount(c.Key, c.Value))];
        }
    }

    /// <summary>
    /// Masks a value from now on, also in what streams hold back at this moment. The bytes are copied into memory that is not moved and is zeroed
    /// when the answer is disposed, which is to be after the step's output has ended. Line breaks at the value's ends do not count.
    /// </summary>
    /// <param name="id">The credential's id; it appears in counts and is no secret.</param>
    /// <param name="value">The secret.</param>
    /// <exception cref="SecretRefusedException">Too short, too long, or one too many; the step must not run with it.</exception>
    public IDisposable Register(string id, ReadOnlySpan<byte> value)
    {
        var trimmed = value.Trim("\r\n"u8);
        // Continuation bytes of UTF-8 are no characters.
        var characters = trimmed.Length;
        foreach (var b in trimmed)
            characters -= (b & 0xC0) == 0x80 ? 1 : 0;
        if (characters < ShortestSecret)
            throw new SecretRefusedException(
                "secret_too_short",
                $"the value of {id} has fewer than {ShortestSecret} characters and cannot be masked in output"
            );
        if (trimmed.Length > LongestSecret)
            throw new SecretRefusedException("secret_too_long", $"the value of {id} has more than {LongestSecret} bytes");
        lock (Gate)
        {
            if (_registered.Count == MostSecrets)
                throw new SecretRefusedException("too_many_secrets", $"a step can use at most {MostSecrets} secret values");
            var registration = new Registration(this, id, new PinnedBytes(trimmed.Length).Add(trimmed));
            _registered.Add(registration);
            Forget();
            return registration;
        }
    }

    /// <summary>Opens a stream: one for standard output, one for standard error.</summary>
    public RedactionStream Open() => new(this);

    /// <summary>
    /// Opens a stream that only looks: <see cref="RedactionStream.FoundValue"/> says whether a registered value went by, in any of its forms. What it
    /// finds is not counted, since nothing is shown.
    /// </summary>
    public RedactionStream Look() => new(this, isCounted: false);

    /// <summary>Masks a whole text.</summary>
    public string Text(string text)
    {
        var stream = Interlocked.Exchange(ref _idle, null) ?? Open();
        try
        {
            var shown = Encoding.UTF8.GetString(stream.Push(Encoding.UTF8.GetBytes(text))) + Encoding.UTF8.GetString(stream.End());
            // Lone surrogates are not changed where nothing was masked.
            return stream.HasMasked ? shown : text;
        }
        finally
        {
            stream.Reset();
            _idle = stream;
        }
    }

    /// <summary>Masks the words of one command: which program it is decides what is a password.</summary>
    public IReadOnlyList<string> Words(IReadOnlyList<string> words)
    {
        const string Between = "\", \"";
        var found = Find($"\"{string.Join(Between, words)}\"");
        if (found.IsEmpty) return words;
        var shown = new string[words.Count];
        var from = 1;
        foreach (var (index, word) in words.Index())
        {
            shown[index] = word;
            foreach (var (start, end) in found.Reverse().Where(f => f.Start < from + word.Length && f.End > from))
            {
                var (first, last) = (Math.Max(0, start - from), Math.Min(word.Length, end - from));
                shown[index] = string.Concat(shown[index].AsSpan(0, first), "***", shown[index].AsSpan(last));
            }

            from += word.Length + Between.Length;
        }

        return shown;
    }

    /// <summary>Where secrets stand in a text.</summary>
    internal ImmutableArray<(int Start, int End)> Find(string text)
    {
        using var stream = Look();
        var bytes = Encoding.UTF8.GetBytes(text);
        var (at, characters) = (0, 0);
        return [.. stream.Find(bytes).Select(f => (Characters(f.Start), Characters(f.End)))];

        int Characters(int end)
        {
            characters += Encoding.UTF8.GetCharCount(bytes.AsSpan(at..end));
            at = end;
            return characters;
        }
    }

    /// <summary>Zeroes everything that was registered.</summary>
    public void Dispose()
    {
        lock (Gate)
        {
            foreach (var registration in _registered)
                registration.Value.Dispose();
            _registered.Clear();
            Forget();
        }

        Interlocked.Exchange(ref _idle, null)?.Dispose();
    }

    /// <summary>The automaton of what is registered now. Under the gate.</summary>
    internal SecretAutomaton Automaton() =>
        _registered.Count == 0 ? None : _automaton ??= SecretAutomaton.Of([.. _registered.Select(r => r.Value)]);

    /// <summary>The credential whose value it is. Under the gate.</summary>
    internal string IdOf(int owner) => _registered[owner].Id;

    /// <summary>Under the gate.</summary>
    internal void CountValue(int owner) => Count(_registered[owner].Rule);

    /// <summary>Under the gate.</summary>
    internal void Count(string rule) => _counts[rule] = _counts.GetValueOrDefault(rule) + 1;

    private void Forget()
    {
        _automaton?.Dispose();
        _automaton = null;
    }

    private void Unregister(Registration registration)
    {
        lock (Gate)
        {
            if (_registered.Remove(registration))
                Forget();
            registration.Value.Dispose();
        }
    }

    private sealed class Registration(Redactor owner, string id, PinnedBytes value) : IDisposable
    {
        internal PinnedBytes Value { get; } = value;

        internal string Id => id;

        internal string Rule { get; } = "value:" + id;

        public void Dispose() => owner.Unregister(this);
    }
}

/// <summary>How often a rule masked something: evidence that a secret was printed, without it.</summary>
/// <param name="Rule">Its id.</param>
/// <param name="Count">At least 1.</param>
public sealed record RedactionCount(string Rule, long Count);

/// <summary>A value cannot be masked, so nothing may run with it.</summary>
/// <param name="code">Stable: <c>secret_too_short</c>, <c>secret_too_long</c>, <c>too_many_secrets</c>.</param>
/// <param name="message">Names the credential, never the value.</param>
public sealed class SecretRefusedException(string code, string message) : Exception(message)
{
    /// <summary>Stable code.</summary>
    public string Code { get; } = code;
}
