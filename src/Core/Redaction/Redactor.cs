using Cavra.Actors.Redaction.Secrets;

namespace Cavra.Actors.Redaction;

/// <summary>
/// Masks secrets in the output of one step: the registered values in every form listed in docs/reference/redaction.md, and anything that
/// the rules match. The redactor's streams share its registered values and counts, and each stream may be used from a different thread.
/// </summary>
/// <param name="rules">The rules that detect secrets other than registered values.</param>
public sealed partial class Redactor(RedactionRules rules) : IDisposable
{
    /// <summary>The text that replaces a secret.</summary>
    internal static ReadOnlySpan<byte> MaskBytes => "***"u8;

    /// <summary>
    /// The minimum length of a secret, in characters. Shorter values are rejected because masking them would hide much of the ordinary
    /// output.
    /// </summary>
    public const int MinSecretLength = SecretFormGenerator.MinFormLength;

    /// <summary>The maximum size of a secret, in bytes.</summary>
    public const int MaxSecretBytes = 64 * 1024;

    /// <summary>The maximum number of secrets that can be registered at the same time.</summary>
    public const int MaxSecrets = 64;

    // The empty automaton holds no secrets, so it never needs to be disposed.
    private static readonly SecretAutomaton EmptyAutomaton = SecretAutomaton.FromSecrets([]);
    private readonly List<SecretRegistration> _registered = [];
    private readonly SortedDictionary<string, long> _counts = new(StringComparer.Ordinal);
    private SecretAutomaton? _automaton;
    private RedactionStream? _cachedStream;

    internal RedactionRules Rules { get; } = rules;

    internal Lock SyncRoot { get; } = new();

    /// <summary>Whether any secret is registered.</summary>
    public bool HasSecrets
    {
        get
        {
            lock (SyncRoot)
                return _registered.Count > 0 || _observed is not null;
        }
    }

    /// <summary>The number of matches per rule, ordered by rule ID. Registered values use the ID <c>value:ID</c>.</summary>
    public ImmutableArray<RedactionCount> Counts
    {
        get
        {
            lock (SyncRoot)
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
    public IDisposable RegisterSecret(string id, ReadOnlySpan<byte> value)
    {
        var trimmed = value.Trim("\r\n"u8);
        // UTF-8 continuation bytes are not counted as characters.
        var characters = trimmed.Length;
        foreach (var b in trimmed)
            characters -= (b & 0xC0) == 0x80 ? 1 : 0;
        if (characters < MinSecretLength)
            throw new SecretRefusedException(
                "secret_too_short",
                $"the value of {id} has fewer than {MinSecretLength} characters and cannot be masked in output"
            );
        if (trimmed.Length > MaxSecretBytes)
            throw new SecretRefusedException("secret_too_long", $"the value of {id} has more than {MaxSecretBytes} bytes");
        lock (SyncRoot)
        {
            if (_registered.Count == MaxSecrets)
                throw new SecretRefusedException("too_many_secrets", $"a step can use at most {MaxSecrets} secret values");
            var registration = new SecretRegistration(this, id, new PinnedByteBuffer(trimmed.Length).Append(trimmed));
            _registered.Add(registration);
            InvalidateAutomaton();
            return registration;
        }
    }

    /// <summary>Stops masking what was registered under the ID, for a credential that is replaced by its parts before any output.</summary>
    public void UnregisterSecrets(string id)
    {
        lock (SyncRoot)
        {
            foreach (var registration in _registered.FindAll(candidate => candidate.Id == id))
                registration.Dispose();
        }
    }

    /// <summary>
    /// Builds the matcher for the registered secrets, which takes milliseconds for an SSH key. Otherwise, the first output waits for it.
    /// </summary>
    public void PrepareMatcher()
    {
        lock (SyncRoot)
            GetOrBuildAutomaton();
    }

    /// <summary>Opens a redaction stream. Use separate streams for standard output and standard error.</summary>
    public RedactionStream OpenStream() => new(this);

    /// <summary>
    /// Opens a stream for detection only. <see cref="RedactionStream.FirstFoundCredentialId"/> reports whether a registered secret appeared in any
    /// form. Matches are not counted because the stream's output is not displayed.
    /// </summary>
    public RedactionStream OpenDetectionStream() => new(this, isCounted: false);

    /// <summary>Masks the secrets in a complete text.</summary>
    public string MaskText(string text)
    {
        if (text.Length == 0) return text;
        var stream = Interlocked.Exchange(ref _cachedStream, null) ?? OpenStream();
        try
        {
            var bytes = Encoding.UTF8.GetBytes(text);
            var head = stream.Append(bytes);
            // Most texts contain no secret. Until something is masked, the output equals the input and does not need to be decoded.
            var (headLength, maskedHead) = (head.Length, stream.HasMasked ? Encoding.UTF8.GetString(head) : null);
            var tail = stream.Complete();
            // Return the original text if nothing was masked, so that lone surrogates are preserved.
            return stream.HasMasked ? (maskedHead ?? Encoding.UTF8.GetString(bytes, 0, headLength)) + Encoding.UTF8.GetString(tail) : text;
        }
        finally
        {
            stream.Reset();
            _cachedStream = stream;
        }
    }

    /// <summary>
    /// Masks the secrets in a command's arguments. They are scanned together because the program determines which argument is a password.
    /// </summary>
    public IReadOnlyList<string> MaskArguments(IReadOnlyList<string> arguments)
    {
        const string Separator = "\", \"";
        var ranges = FindSecretRanges($"\"{string.Join(Separator, arguments)}\"");
        if (ranges.IsEmpty) return arguments;
        var masked = new string[arguments.Count];
        var offset = 1;
        foreach (var (index, word) in arguments.Index())
        {
            masked[index] = word;
            foreach (var (start, end) in ranges.Reverse().Where(f => f.Start < offset + word.Length && f.End > offset))
            {
                var (first, last) = (Math.Max(0, start - offset), Math.Min(word.Length, end - offset));
                masked[index] = string.Concat(masked[index].AsSpan(0, first), "***", masked[index].AsSpan(last));
            }

            offset += word.Length + Separator.Length;
        }

        return masked;
    }

    /// <summary>Returns whether the text contains a secret. Matches are not counted.</summary>
    public bool ContainsSecret(string text) => !FindSecretRanges(text).IsEmpty;

    /// <summary>Returns the character ranges of the secrets in a text.</summary>
    internal ImmutableArray<(int Start, int End)> FindSecretRanges(string text)
    {
        using var stream = OpenDetectionStream();
        var bytes = Encoding.UTF8.GetBytes(text);
        var (byteOffset, charOffset) = (0, 0);
        return [.. stream.FindSecretRanges(bytes).Select(f => (AdvanceToCharOffset(f.Start), AdvanceToCharOffset(f.End)))];

        int AdvanceToCharOffset(int end)
        {
            charOffset += Encoding.UTF8.GetCharCount(bytes.AsSpan(byteOffset..end));
            byteOffset = end;
            return charOffset;
        }
    }

    /// <summary>Zeroes all registered secrets.</summary>
    public void Dispose()
    {
        lock (SyncRoot)
        {
            foreach (var registration in _registered)
                registration.Value.Dispose();
            _registered.Clear();
            ForgetObservedValues();
        }

        Interlocked.Exchange(ref _cachedStream, null)?.Dispose();
    }

    /// <summary>Returns the automaton for the currently registered secrets. The caller must hold the lock.</summary>
    internal SecretAutomaton GetOrBuildAutomaton() => _registered.Count == 0 && _observed is null or { IsFull: true } ? EmptyAutomaton
        : _automaton ??= SecretAutomaton.FromSecrets([.. _registered.Select(r => r.Value)], IsMaskingEverything ? null : _observed);

    /// <summary>Returns the credential ID of a registered secret. The caller must hold the lock.</summary>
    internal string GetCredentialId(int secretIndex) => secretIndex < _registered.Count ? _registered[secretIndex].Id : ObservedValueId;

    /// <summary>Counts a match of a registered secret. The caller must hold the lock.</summary>
    internal void RecordSecretMatch(int secretIndex) =>
        RecordRuleMatch(secretIndex < _registered.Count ? _registered[secretIndex].Rule : ObservedValueRule);

    /// <summary>Counts a match of a rule. The caller must hold the lock.</summary>
    internal void RecordRuleMatch(string rule) => _counts[rule] = _counts.GetValueOrDefault(rule) + 1;

    private void InvalidateAutomaton()
    {
        _automaton?.Dispose();
        _automaton = null;
    }

    private void UnregisterSecret(SecretRegistration registration)
    {
        lock (SyncRoot)
        {
            if (_registered.Remove(registration))
                InvalidateAutomaton();
            registration.Value.Dispose();
        }
    }

    private sealed class SecretRegistration(Redactor owner, string id, PinnedByteBuffer value) : IDisposable
    {
        internal PinnedByteBuffer Value { get; } = value;

        internal string Id => id;

        internal string Rule { get; } = "value:" + id;

        public void Dispose() => owner.UnregisterSecret(this);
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
