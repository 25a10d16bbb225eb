using Cavra.Actors.Redaction.Secrets;

namespace Cavra.Actors.Redaction;

/// <summary>
/// Masks secrets in the output of one step: the registered values in every form listed in docs/reference/redaction.md, and anything that
/// the rules match. The redactor's streams share its registered values and counts, and each stream may be used from a different thread.
/// </summary>
/// <param name="rules">The rules that detect secrets other than registered values.</param>
public sealed class Redactor(RedactionRules rules) : IDisposable
{
    /// <summary>The text that replaces a secret.</summary>
    internal static ReadOnlySpan<byte> Mask => "***"u8;

    /// <summary>
    /// The minimum length of a secret, in characters. Shorter values are rejected because masking them would hide much of the ordinary
    /// output.
    /// </summary>
    public const int ShortestSecret = SecretForms.Shortest;

    /// <summary>The maximum size of a secret, in bytes.</summary>
    public const int LongestSecret = 64 * 1024;

    /// <summary>The maximum number of secrets that can be registered at the same time.</summary>
    public const int MostSecrets = 64;

    // The empty automaton holds no secrets, so it never needs to be disposed.
    private static readonly SecretAutomaton None = SecretAutomaton.Of([]);
    private readonly List<Registration> _registered = [];
    private readonly SortedDictionary<string, long> _counts = new(StringComparer.Ordinal);
    private SecretAutomaton? _automaton;
    private RedactionStream? _idle;

    internal RedactionRules Rules { get; } = rules;

    internal Lock Gate { get; } = new();

    /// <summary>Whether any secret is registered.</summary>
    public bool HasValues
    {
        get
        {
            lock (Gate)
                return _registered.Count > 0;
        }
    }

    /// <summary>The number of matches per rule, ordered by rule ID. Registered values use the ID <c>value:ID</c>.</summary>
    public ImmutableArray<RedactionCount> Counts
    {
        get
        {
            lock (Gate)
                return [.. _counts.Select(c => new RedactionCount(c.Key, c.Value))];
        }
    }

    /// <summary>
    /// Registers a secret to mask from now on, including in bytes that streams are currently holding back. Leading and trailing line breaks
    /// are ignored. The value is copied into pinned memory that is zeroed when the returned registration is disposed. Dispose it only after
    /// the step's output has ended.
    /// </summary>
    /// <param name="id">The credential's ID, which appears in counts and is not secret.</param>
    /// <exception cref="SecretRefusedException">
    /// The value is too short or too long, or too many are registered. The step must not run with it.
    /// </exception>
    public IDisposable Register(string id, ReadOnlySpan<byte> value)
    {
        var trimmed = value.Trim("\r\n"u8);
        // UTF-8 continuation bytes are not counted as characters.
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

    /// <summary>Opens a redaction stream. Use separate streams for standard output and standard error.</summary>
    public RedactionStream Open() => new(this);

    /// <summary>
    /// Opens a stream for detection only. <see cref="RedactionStream.FoundValue"/> reports whether a registered secret appeared in any
    /// form. Matches are not counted because the stream's output is not displayed.
    /// </summary>
    public RedactionStream Look() => new(this, isCounted: false);

    /// <summary>Masks the secrets in a complete text.</summary>
    public string Text(string text)
    {
        var stream = Interlocked.Exchange(ref _idle, null) ?? Open();
        try
        {
            var shown = Encoding.UTF8.GetString(stream.Push(Encoding.UTF8.GetBytes(text))) + Encoding.UTF8.GetString(stream.End());
            // Return the original text if nothing was masked, so that lone surrogates are preserved.
            return stream.HasMasked ? shown : text;
        }
        finally
        {
            stream.Reset();
            _idle = stream;
        }
    }

    /// <summary>
    /// Masks the secrets in a command's arguments. They are scanned together because the program determines which argument is a password.
    /// </summary>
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

    /// <summary>Returns the character ranges of the secrets in a text.</summary>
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

    /// <summary>Zeroes all registered secrets.</summary>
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

    /// <summary>Returns the automaton for the currently registered secrets. The caller must hold the lock.</summary>
    internal SecretAutomaton Automaton() =>
        _registered.Count == 0 ? None : _automaton ??= SecretAutomaton.Of([.. _registered.Select(r => r.Value)]);

    /// <summary>Returns the credential ID of a registered secret. The caller must hold the lock.</summary>
    internal string IdOf(int owner) => _registered[owner].Id;

    /// <summary>Counts a match of a registered secret. The caller must hold the lock.</summary>
    internal void CountValue(int owner) => Count(_registered[owner].Rule);

    /// <summary>Counts a match of a rule. The caller must hold the lock.</summary>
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

/// <summary>
/// The number of times that a rule masked something. This is evidence that a secret was printed, without revealing the secret.
/// </summary>
/// <param name="Rule">The rule ID.</param>
/// <param name="Count">The number of matches, at least 1.</param>
public sealed record RedactionCount(string Rule, long Count);

/// <summary>Thrown when a secret cannot be masked, in which case no step may run with it.</summary>
/// <param name="code">The stable error code: <c>secret_too_short</c>, <c>secret_too_long</c> or <c>too_many_secrets</c>.</param>
/// <param name="message">A message that names the credential but never its value.</param>
public sealed class SecretRefusedException(string code, string message) : Exception(message)
{
    /// <summary>The stable error code.</summary>
    public string Code { get; } = code;
}
