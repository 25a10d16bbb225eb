using Cavra.Actors.Domain.OnCall;

namespace Cavra.Actors.Silo.OnCall;

/// <summary>The shifts from a source's last successful response. A server uses them if it starts while the source is unavailable.</summary>
internal sealed record KnownShifts(DateTimeOffset ReadAt, ImmutableArray<OnCallShift> Shifts);

/// <summary>
/// Stores the last known on-call shifts in files in the data directory. Without a file, no one is on call until the source responds.
/// </summary>
internal sealed class OnCallShiftFileCache(string folder)
{
    /// <summary>Returns the stored shifts, or null if the file is missing or unreadable.</summary>
    public KnownShifts? LoadShifts(OnCallSource source)
    {
        try
        {
            return JsonSerializer.Deserialize<KnownShifts>(File.ReadAllBytes(GetFilePath(source)));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            return null;
        }
    }

    /// <summary>Saves the shifts atomically. Write errors are ignored, so a full disk does not affect who is on call now.</summary>
    public void SaveShifts(OnCallSource source, KnownShifts shifts)
    {
        try
        {
            Directory.CreateDirectory(folder);
            var file = GetFilePath(source);
            File.WriteAllBytes(file + ".new", JsonSerializer.SerializeToUtf8Bytes(shifts));
            File.Move(file + ".new", file, overwrite: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The schedule is fetched and saved again in a minute.
        }
    }

    // Escape the tenant name, because it can contain any character.
    private string GetFilePath(OnCallSource source) =>
        Path.Combine(folder, $"{Uri.EscapeDataString(source.Tenant)} {source.Name} {Uri.EscapeDataString(source.PagerDuty!.Id)}.json");
}
