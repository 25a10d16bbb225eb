using System.Security.Cryptography;
using Cavra.Actors.Hooks;

namespace Cavra.Actors.Domain.Hooks.Alerts;

/// <summary>
/// Parses any JSON object, or an array of objects, as alerts. The recognized properties are <c>fingerprint</c> or <c>id</c>, <c>status</c>,
/// <c>starts_at</c>, <c>summary</c> or <c>title</c>, <c>severity</c>, <c>url</c>, <c>labels</c> and <c>annotations</c>. Without a
/// fingerprint, equal objects count as the same alert. Without a start time, each delivery counts as a new firing.
/// </summary>
internal static class GenericAlertParser
{
    internal static AlertParseResult Parse(JsonElement body, string? signedAt)
    {
        var alerts = body.ValueKind == JsonValueKind.Array ? body.EnumerateArray().ToImmutableArray() : [body];
        return alerts.Any(a => a.ValueKind != JsonValueKind.Object)
            ? AlertParseResult.FromError("the body must be a JSON object or an array of objects")
            : new([.. alerts.Select(a => ParseAlert(a, signedAt))]);
    }

    private static Alert ParseAlert(JsonElement alert, string? signedAt)
    {
        var status = alert.FindText("status")?.ToLowerInvariant() switch
        {
            "resolved" or "closed" or "ok" => AlertStatus.Resolved,
            "acknowledged" or "updated" => AlertStatus.Updated,
            _ => AlertStatus.Firing,
        };
        var details = new AlertDetails(
            alert.FindText("summary") ?? alert.FindText("title") ?? alert.FindText("message"), alert.FindText("severity"), alert.FindText("url"),
            alert.FindObject("labels"),
            alert.FindObject("annotations"));
        return Alert.FromPayload(alert, status, alert.FindText("fingerprint") ?? alert.FindText("id") ?? ComputeFingerprint(alert),
            alert.FindText("starts_at") ?? signedAt, details);
    }

    private static string ComputeFingerprint(JsonElement alert)
    {
        var members = alert.EnumerateObject().Where(m => m.Name is not ("status" or "starts_at")).OrderBy(m => m.Name, StringComparer.Ordinal);
        var text = string.Join('\n', members.Select(m => m.Name + "=" + m.Value.GetRawText()));
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..32];
    }
}
