using Cavra.Actors.Redaction.Secrets;

namespace Cavra.Actors.Redaction;

// Masks the values that a step reads from Kubernetes Secrets while it runs.
public sealed partial class Redactor
{
    private const string ObservedValueId = "kubernetes-secret";
    private const string ObservedValueRule = "value:" + ObservedValueId;
    private ObservedSecretSet? _observed;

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

    /// <summary>Zeroes the observed values and stops masking them.</summary>
    public void ForgetObservedValues()
    {
        lock (SyncRoot)
        {
            _observed?.Dispose();
            _observed = null;
            InvalidateAutomaton();
        }
    }
}
