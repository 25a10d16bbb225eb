using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Views;

/// <summary>The alert's record in notices, by which connectors find where to write results.</summary>
internal static class AlertRecords
{
    /// <summary>Writes it as the member <c>alert</c>; nothing when there is none.</summary>
    public static void WriteTo(this AlertRecord? alert, Utf8JsonWriter json)
    {
        if (alert is null) return;
        json.WriteStartObject("alert");
        json.WriteString("system", alert.System);
        json.WriteString("id", alert.Id);
        json.WriteEndObject();
    }
}
