using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cavra.Actors.Hooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Hooks.Alerts;

/// <summary>An alert of any source in one shape, which the rules of hooks look at.</summary>
public sealed record Alert
{
    private const int MaxKey = 128;
    private const int MaxSummary = 500;

    private Alert(AlertStatus status, string fingerprint, string startsAt, JsonObject document) =>
        (Status, Fingerprint, StartsAt, Document) = (status, fingerprint, startsAt, document);

    /// <summary>What the delivery says of it.</summary>
    public AlertStatus Status { get; }

    /// <summary>By which the source tells its alerts apart.</summary>
    public string Fingerprint { get; }

    /// <summary>When it began, as the source writes it.</summary>
    public string StartsAt { get; }

    /// <summary>When the source says that this happened; null for sources that do not say it.</summary>
    public DateTimeOffset? At { get; internal init; }

    /// <summary>What it is about, in a line.</summary>
    public string Summary
    {
        get
        {
            var text = (string?)Document["summary"] ?? "";
            return text.Length <= MaxSummary ? text : text[..MaxSummary];
        }
    }

    /// <summary>
    /// What JSON pointers lead into: <c>status</c>, <c>fingerprint</c>, <c>starts_at</c>, <c>summary</c>, <c>severity</c>, <c>url</c>, <c>labels</c>,
    /// <c>annotations</c>, and the source's own object as <c>payload</c>.
    /// </summary>
    public JsonObject Document { get; }

    /// <summary>Makes one of what a source sent.</summary>
    /// <param name="payload">The source's own object; its document must outlive the alert.</param>
    internal static Alert Of(JsonElement payload, AlertStatus status, string fingerprint, string? startsAt, AlertTexts texts)
    {
        var (key, start) = (Key(fingerprint), Key(startsAt ?? ""));
        return new(status, key, start, new()
        {
            ["status"] = status.WireName(),
            ["fingerprint"] = key,
            ["starts_at"] = start,
            ["summary"] = texts.Summary ?? "",
            ["severity"] = texts.Severity,
            ["url"] = texts.Url,
            ["labels"] = texts.Labels ?? [],
            ["annotations"] = texts.Annotations ?? [],
            ["payload"] = JsonObject.Create(payload),
        });
    }

    // Keys stand in an index and in lists: longer ones are told apart by their hash.
    private static string Key(string text) =>
        text.Length <= MaxKey && !text.Any(char.IsControl)
            ? text
            : "sha256:" + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
}

/// <summary>The texts of an alert, where its source has them.</summary>
internal sealed record AlertTexts(
    string? Summary, string? Severity = null, string? Url = null, JsonObject? Labels = null, JsonObject? Annotations = null);
