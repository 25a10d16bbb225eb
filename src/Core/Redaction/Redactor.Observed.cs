using System.Buffers;
using Cavra.Actors.Redaction.Secrets;

namespace Cavra.Actors.Redaction;

// Masks the values that a step reads while it runs: Kubernetes Secrets, private reads and sourced files.
public sealed partial class Redactor
{
    private static readonly SearchValues<byte> VariableNameBytes =
        SearchValues.Create("0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_.-"u8);

    private HashSet<string>? _secretVariables;
    private ObservedSecretSet? _observed;

    internal bool HasSecretVariables => _secretVariables is not null;

    private string ObservedValueId { get; set; } = "kubernetes-secret";

    private string ObservedValueRule => "value:" + ObservedValueId;

    /// <summary>Whether there are too many observed values to search for. The streams then mask all of their input.</summary>
    public bool IsMaskingEverything => _observed?.IsFull == true;

    /// <summary>Whether any text was masked because of an observed value.</summary>
    public bool HasMaskedObservedValue => IsMaskingEverything || Counts.Any(count => count.Rule == ObservedValueRule);

    /// <summary>
    /// Masks a value from now on: as plain text, line by line, in JSON strings and in base64. Unlike <see cref="RegisterSecret"/>, this
    /// accepts any number of values of any length, because the step is already running.
    /// </summary>
    /// <param name="name">The value's key, such as <c>password</c>.</param>
    public void AddObservedValue(string name, ReadOnlySpan<byte> value)
    {
        lock (SyncRoot)
        {
            if ((_observed ??= new()).Add(name, value))
                InvalidateAutomaton();
        }
    }

    /// <summary>Masks values like <see cref="AddObservedValue"/>, even if they are ordinary words.</summary>
    public void AddPrivateValues(IEnumerable<string> values)
    {
        lock (SyncRoot)
        {
            foreach (var value in values)
            {
                ObservedValueId = "private";
                if ((_observed ??= new()).AddPrivate(Encoding.UTF8.GetBytes(value)))
                    InvalidateAutomaton();
            }
        }
    }

    /// <summary>Masks the rest of each line after <c>NAME=</c> from now on, whatever the variable's value is.</summary>
    public void AddSecretVariable(string name)
    {
        lock (SyncRoot)
            (_secretVariables ??= new(StringComparer.Ordinal)).Add(name);
    }

    /// <summary>Masks all further output, because a value to mask is not known.</summary>
    public void MaskEverything()
    {
        lock (SyncRoot)
        {
            (_observed ??= new()).IsFull = true;
            InvalidateAutomaton();
        }
    }

    /// <summary>Creates a redactor with the same rules and registered secrets, but without observed values.</summary>
    public Redactor CopyRegisteredSecrets()
    {
        var copy = new Redactor(Rules);
        lock (SyncRoot)
        {
            foreach (var registration in _registered)
                copy.RegisterSecret(registration.Id, registration.Value.Span);
        }

        return copy;
    }

    /// <summary>Zeroes the observed values and stops masking them.</summary>
    public void ForgetObservedValues()
    {
        lock (SyncRoot)
        {
            _observed?.Dispose();
            _observed = null;
            _secretVariables = null;
            InvalidateAutomaton();
        }
    }

    /// <summary>The caller must hold the lock.</summary>
    internal bool EndsWithSecretVariable(ReadOnlySpan<byte> text)
    {
        text = text[Math.Max(0, text.Length - Settings.LineScanner.MaxLookBehind)..];
        var name = text[(text.LastIndexOfAnyExcept(VariableNameBytes) + 1)..];

        // The text can be a secret, so it is never copied to the heap.
        Span<char> characters = stackalloc char[name.Length];
        Encoding.Latin1.GetChars(name, characters);
        var isSecret = _secretVariables!.GetAlternateLookup<ReadOnlySpan<char>>().Contains(characters);
        characters.Clear();
        return isSecret;
    }
}
