using System.Security.Cryptography;
using Cavra.Actors.Hooks;

namespace Cavra.Actors.Domain.Hooks.Alerts;

/// <summary>
/// Parses any JSON object, or an array of objects, as alerts. The recognized properties are <c>fingerprint</c> or <c>id</c>, <c>status</c>,
/// <c>starts_at</c>, <c>summary</c> or <c>title</c>, <c>severity</c>, <c>url</c>, <c>labels</c> and <c>annotations</c>. Without a
/// fingerprint, equal objects count as the same alert. Without a start time, each delivery counts as a new firing.
/// </summary>
internal static class GenericAlerts
{
    internal static ReadAlerts Read(JsonElement body, string? signedAt)
    {
        var alerts = body.ValueKind == JsonValueKind.Array ? body.EnumerateArray().ToImmutableArray() : [body];
        return alerts.Any(a => a.ValueKind != JsonValueKind.Object)
            ? ReadAlerts.Wrong("the body must be a JSON object or an array of objects")
            : new([.. alerts.Select(a => One(a, signedAt))]);
    }

    private static Alert One(JsonElement alert, string? signedAt)
    {
        var status = alert.Text("status")?.ToLowerInvariant() switch
        {
            "resolved" or "closed" or "ok" => AlertStatus.Resolved,
            "acknowledged" or "updated" => AlertStatus.Updated,
            _ => AlertStatus.Firing,
        };
        var texts = new AlertTexts(
            alert.Text("summary") ?? alert.Text("title") ?? alert.Text("message"), alert.Text("severity"), alert.Text("url"), alert.Object("labels"),
            alert.Object("annotations"));
        return Alert.Of(alert, status, alert.Text("fingerprint") ?? alert.Text("id") ?? Hash(alert), alert.Text("starts_at") ?? signedAt, texts);
    }

    private static string Hash(JsonElement alert)
    {
        var members = alert.EnumerateObject().Where(m => m.Name is not ("status" or "starts_at")).OrderBy(m => m.Name, StringComparer.Ordinal);
        var text = string.Join('\n', members.Select(m => m.Name + "=" + m.Value.GetRawText()));
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..32];
    }
}
