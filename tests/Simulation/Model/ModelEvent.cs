namespace Cavra.Actors.Simulation.Model;

/// <summary>A session event in its wire format, as a client sees it.</summary>
internal sealed record ModelEvent(long Id, string Type, int? Step, JsonElement Payload, string Actor, DateTimeOffset At)
{
    public string? GetString(string name) =>
        Payload.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String ? value.GetString() : null;

    public int? GetInt32(string name) =>
        Payload.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.Number ? value.GetInt32() : null;

    public bool GetBoolean(string name) => Payload.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.True;

    public DateTimeOffset? GetTimestamp(string name) =>
        GetString(name) is { } text
            ? DateTimeOffset.Parse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal)
            : null;

    public ImmutableArray<int> GetInt32Array(string name) =>
        Payload.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.Array
            ? [.. value.EnumerateArray().Select(v => v.GetInt32())]
            : [];

    public ImmutableArray<string> GetStringArray(string name) =>
        Payload.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.Array
            ? [.. value.EnumerateArray().Select(v => v.GetString()!)]
            : [];
}
