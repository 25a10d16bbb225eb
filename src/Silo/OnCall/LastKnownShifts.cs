using Cavra.Actors.Domain.OnCall;

namespace Cavra.Actors.Silo.OnCall;

/// <summary>What a source answered last, for a host that starts while it is silent.</summary>
internal sealed record KnownShifts(DateTimeOffset ReadAt, ImmutableArray<OnCallShift> Shifts);

/// <summary>Files with them in the data directory. Without one nobody is on call until the source answers.</summary>
internal sealed class LastKnownShifts(string folder)
{
    /// <summary>What was stored; null when nothing can be read.</summary>
    public KnownShifts? Load(OnCallSource source)
    {
        try
        {
            return JsonSerializer.Deserialize<KnownShifts>(File.ReadAllBytes(FileOf(source)));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            return null;
        }
    }

    /// <summary>Stores it, whole or not at all. A full disk changes nothing for those who are on call now.</summary>
    public void Save(OnCallSource source, KnownShifts known)
    {
        try
        {
            Directory.CreateDirectory(folder);
            var file = FileOf(source);
            File.WriteAllBytes(file + ".new", JsonSerializer.SerializeToUtf8Bytes(known));
            File.Move(file + ".new", file, overwrite: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Read again in a minute, and stored then.
        }
    }

    // Tenants have free names.
    private string FileOf(OnCallSource source) =>
        Path.Combine(folder, $"{Uri.EscapeDataString(source.Tenant)} {source.Name} {Uri.EscapeDataString(source.PagerDuty!.Id)}.json");
}
