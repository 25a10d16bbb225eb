using Cavra.Actors.Redaction;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.Telemetry.Logging;

/// <summary>Masks secrets in log text, using the rules of docs/reference/redaction.md and the sinks' own credentials. Thread-safe.</summary>
internal sealed class LogRedactor(RedactionRules rules)
{
    internal const string Mask = "***";

    private const int MaxScannedLength = 64 * 1024;
    private const int MaxCachedLength = 128;

    // Shorter header values are names such as "production", and masking them would hide ordinary text.
    private const int MinSecretLength = 12;

    // A Redactor holds a lock while it scans, so use one per processor to avoid contention.
    private readonly Redactor[] _redactors = [.. Enumerable.Range(0, Math.Min(Environment.ProcessorCount, 16)).Select(_ => new Redactor(rules))];

    // Recent values in which the rules found nothing. Most field values repeat: tenants, states, worker ids, digests.
    private readonly string?[] _cleanValues = new string?[1024];
    private volatile string[] _secrets = [];

    /// <summary>Creates a redactor with the built-in rules and any configured custom patterns.</summary>
    internal static LogRedactor Create(IConfiguration configuration)
    {
        if (configuration["Redaction:Patterns"]?.Trim() is not { Length: > 0 } path)
            return new(RedactionRules.BuiltIn);
        try
        {
            return new(RedactionRules.Load(path));
        }
        catch (RedactionRulesException error)
        {
            throw new InvalidDataException($"CAVRA_REDACTION__PATTERNS refers to {path}, which cannot be used: {error.Message}", error);
        }
    }

    /// <summary>Masks these values from now on. Values from earlier settings stay masked, because they may still be valid.</summary>
    internal void AddSecrets(IEnumerable<string> secrets) =>
        _secrets = [.. _secrets.Union(secrets.Where(secret => secret.Length >= MinSecretLength), StringComparer.Ordinal)];

    internal string Redact(string text)
    {
        foreach (var secret in _secrets) text = text.Replace(secret, Mask, StringComparison.Ordinal);
        if (text.Length > MaxCachedLength) return ApplyRedactionRules(text.Length > MaxScannedLength ? text[..MaxScannedLength] + "..." : text);

        ref var cached = ref _cleanValues[(uint)StringComparer.Ordinal.GetHashCode(text) % _cleanValues.Length];
        if (text == cached) return text;
        var redacted = ApplyRedactionRules(text);
        if (redacted == text) cached = text;
        return redacted;
    }

    private string ApplyRedactionRules(string text) => _redactors[Thread.GetCurrentProcessorId() % _redactors.Length].MaskText(text);
}
