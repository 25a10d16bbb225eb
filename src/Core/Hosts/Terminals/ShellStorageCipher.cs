using System.Security.Cryptography;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Terminals;

/// <summary>
/// Encrypts shell state for storage. It covers every value, because a value that does not look like a secret can still be one. Names stay
/// readable.
/// </summary>
/// <param name="key">The key, or empty if there is none. Without a key, values become unavailable instead of being stored.</param>
public sealed class ShellStorageCipher(ReadOnlySpan<byte> key) : IDisposable
{
    private const string MissingKeyProblem = "it cannot be stored because the server has no encryption key. Set CAVRA_SECRETS__KEY_FILE on every server";
    private const string WrongKeyProblem = "it cannot be decrypted with this server's key";
    private const string TextPrefix = "encrypted:";

    // Not a valid variable name, so a variable's ciphertext cannot be passed off as text.
    private const string TextPurpose = "(text)";

    private readonly byte[] _key = key.ToArray();

    public bool HasKey => _key.Length > 0;

    public static bool IsEncryptedText(string text) => text.StartsWith(TextPrefix, StringComparison.Ordinal);

    /// <summary>Returns the states with their values encrypted.</summary>
    /// <param name="command">The command that set the values. Without a key, only values that appear in this text are kept.</param>
    public ImmutableArray<ShellState> Encrypt(ImmutableArray<ShellState> states, StepCommand? command = null) =>
        ShellStates.MapVariables(states, variable => Encrypt(variable, command));

    public ImmutableArray<ShellState> Decrypt(ImmutableArray<ShellState> states) => ShellStates.MapVariables(states, Decrypt);

    public ShellVariable Encrypt(ShellVariable variable, StepCommand? command = null)
    {
        if (variable is { Value: null, Items.IsDefault: true })
            return variable;
        var empty = variable with { Value = null, Items = default };
        if (!HasKey)
            return ShellStates.GetPlainValues(variable).All(v => v is not null && command?.Argv[0].Contains(v, StringComparison.Ordinal) == true)
                ? variable
                : empty with { Problem = MissingKeyProblem };
        // Values never contain NUL, so it can separate the elements.
        var text = variable.Items.IsDefault ? "=" + variable.Value : "(" + string.Concat(variable.Items.Select(item => "\0" + item));
        return empty with { StoredValue = ShellStateCipher.Encrypt(_key, GetPurpose(variable), text) };
    }

    public ShellVariable Decrypt(ShellVariable variable) => variable.StoredValue is not { } stored ? variable
        : DecryptString(GetPurpose(variable), stored) switch
        {
            ['=', .. var value] => variable with { StoredValue = null, Value = value },
            ['(', .. var items] => variable with { StoredValue = null, Items = [.. items.Split('\0').Skip(1)] },
            _ => new(variable.Name) { Exported = variable.Exported, Problem = WrongKeyProblem },
        };

    /// <summary>Encrypts the text that shows a step's state to approvers. Without a key, the state has no computed values to protect.</summary>
    public string EncryptText(string text) => HasKey ? TextPrefix + ShellStateCipher.Encrypt(_key, TextPurpose, text) : text;

    public string DecryptText(string text) => !IsEncryptedText(text) ? text
        : DecryptString(TextPurpose, text[TextPrefix.Length..]) ?? $"# The shell state is not shown because {WrongKeyProblem}.";

    public void Dispose() => CryptographicOperations.ZeroMemory(_key);

    // Differs from the purpose of a secret, so that a sealed secret cannot be decrypted as an ordinary value.
    private static string GetPurpose(ShellVariable variable) => "stored " + variable.Name;

    private string? DecryptString(string purpose, string ciphertext) =>
        ShellStateCipher.Decrypt(_key, purpose, ciphertext) is { } bytes ? Encoding.UTF8.GetString(bytes) : null;
}
