using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cavra.Actors.Hooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Hooks.Alerts;

/// <summary>An alert from any provider, normalized to the format that hook rules evaluate.</summary>
public sealed record Alert
{
    private const int MaxKeyLength = 128;
    private const int MaxSummaryLength = 500;

    private Alert(AlertStatus status, string fingerprint, string startsAt, JsonObject document) =>
        (Status, Fingerprint, StartsAt, Document) = (status, fingerprint, startsAt, document);

    public AlertStatus Status { get; }

    /// <summary>The provider's unique key for the alert.</summary>
    public string Fingerprint { get; }

    /// <summary>The alert's start time, in the provider's own format.</summary>
    public string StartsAt { get; }

    /// <summary>The event time reported by the provider, or null if it reports none.</summary>
    public DateTimeOffset? OccurredAt { get; internal init; }

    /// <summary>A one-line description of the alert.</summary>
    public string Summary
    {
        get
        {
            var text = (string?)Document["summary"] ?? "";
            return text.Length <= MaxSummaryLength ? text : text[..MaxSummaryLength];
        }
    }

    /// <summary>
    /// The object that JSON pointers in rules are resolved against. It has <c>status</c>, <c>fingerprint</c>, <c>starts_at</c>,
    /// <c>summary</c>, <c>severity</c>, <c>url</c>, <c>labels</c>, <c>annotations</c>, and the provider's original object as
    /// <c>payload</c>.
    /// </summary>
    public JsonObject Document { get; }

    /// <summary>Creates a normalized alert from a provider's payload.</summary>
    /// <param name="payload">The provider's original object. Its JSON document must outlive the alert.</param>
    internal static Alert FromPayload(JsonElement payload, AlertStatus status, string fingerprint, string? startsAt, AlertDetails details)
    {
        var (key, start) = (NormalizeKey(fingerprint), NormalizeKey(startsAt ?? ""));
        return new(status, key, start, new()
        {
            ["status"] = status.ToWireName(),
            ["fingerprint"] = key,
            ["starts_at"] = start,
            ["summary"] = details.Summary ?? "",
            ["severity"] = details.Severity,
            ["url"] = details.Url,
            ["labels"] = details.Labels ?? [],
            ["annotations"] = details.Annotations ?? [],
            ["payload"] = JsonObject.Create(payload),
        });
    }

    // Keys are indexed and shown in lists, so hash those that are too long or contain control characters.
    private static string NormalizeKey(string text) =>
        text.Length <= MaxKeyLength && !text.Any(char.IsControl)
            ? text
            : "sha256:" + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
}

/// <summary>The optional descriptive fields of an alert.</summary>
internal sealed record AlertDetails(
    string? Summary, string? Severity = null, string? Url = null, JsonObject? Labels = null, JsonObject? Annotations = null);
