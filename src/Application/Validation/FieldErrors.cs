using System.Collections;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Validation;

/// <summary>Collects the invalid fields of a request, so that one refusal can list them all.</summary>
public class FieldErrors : IEnumerable<ValidationResult>
{
    private readonly Dictionary<string, List<string>> _messages = new(StringComparer.Ordinal);

    public bool HasErrors => _messages.Count > 0;

    /// <summary>
    /// Whether a field that the request can have is missing or invalid. A rule that combines several fields waits for valid ones, but an
    /// unknown field does not affect it.
    /// </summary>
    public bool HasInvalidFields { get; private set; }

    /// <summary>The cause to report with the errors.</summary>
    public RefusalCause? Cause { get; set; }

    /// <summary>Creates the refusal for one invalid field.</summary>
    public static Refusal Refuse(string field, string message) => FieldRefusalFactory.Create(field, message);

    /// <summary>Reports an invalid field by its name in the request.</summary>
    public void Fail(string field, string message)
    {
        HasInvalidFields = true;
        Add(field, message);
    }

    /// <summary>Reports a field that the request cannot have.</summary>
    public void FailUnknown(string field, string message) => Add(field, message);

    public bool Contains(string field) => _messages.ContainsKey(field);

    /// <summary>Creates the refusal that lists the errors. There must be at least one.</summary>
    public Refusal ToRefusal()
    {
        var (field, messages) = _messages.First();
        var detail = _messages.Count == 1 ? $"{field}: {messages[0]}" : $"{_messages.Count} fields are invalid. See the 'errors' field for details.";
        return Refusal.Create(ApiError.ValidationFailed, detail) with
        {
            Errors = _messages.ToImmutableSortedDictionary(entry => entry.Key, entry => entry.Value.ToImmutableArray()),
            Cause = Cause,
        };
    }

    /// <inheritdoc/>
    public IEnumerator<ValidationResult> GetEnumerator() =>
        _messages.SelectMany(entry => entry.Value.Select(message => new ValidationResult(message, [entry.Key]))).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private void Add(string field, string message)
    {
        if (!_messages.TryGetValue(field, out var messages)) _messages[field] = messages = [];
        messages.Add(message);
    }
}
