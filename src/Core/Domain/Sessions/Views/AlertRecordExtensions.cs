using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Views;

/// <summary>Adds an alert's reference to notifications, so that notification providers can post results back to the alert.</summary>
internal static class AlertRecordExtensions
{
    /// <summary>Writes the record as the JSON property <c>alert</c>. Writes nothing if the record is null.</summary>
    public static void WriteTo(this AlertRecord? alert, Utf8JsonWriter json)
    {
        if (alert is null) return;
        json.WriteStartObject("alert");
        json.WriteString("system", alert.System);
        json.WriteString("id", alert.Id);
        json.WriteEndObject();
    }
}
