using Cavra.Actors.Identity;

namespace Cavra.Actors.Assurance;

/// <summary>Stores the settings of a tenant's scheduled audit worker runs. The key is from <see cref="AuditSchedule.GetKey"/>.</summary>
[Alias("cavra.IAuditSchedule")]
public interface IAuditSchedule : IGrainWithStringKey
{
    /// <summary>Returns the settings, or null if none are stored.</summary>
    [Alias("Get")]
    Task<AuditSchedule?> GetAsync();

    /// <summary>Replaces the settings.</summary>
    [Alias("Set")]
    Task SetAsync(AuditSchedule schedule);

    /// <summary>Deletes the settings.</summary>
    [Alias("Clear")]
    Task ClearAsync();
}

/// <summary>The settings of the manual run that started the schedule. See <see cref="RunAuditWorker"/>.</summary>
[GenerateSerializer, Alias("cavra.audit-schedule"), Immutable]
public sealed record AuditSchedule(
    [property: Id(0)] int IntervalMinutes,
    [property: Id(1)] int MaxRetries,
    [property: Id(2)] RetryPolicy Policy,
    [property: Id(3)] string Cadence,
    [property: Id(4)] DeliveryOrder Order)
{
    /// <summary>The name of the grain storage provider that holds schedules.</summary>
    public const string StorageName = "Schedules";

    /// <summary>
    /// Returns a tenant's grain key. ADO.NET grain storage stores a key that parses as hexadecimal as a number, so without the prefix the tenants
    /// <c>0cafe</c> and <c>cafe</c> would share a row.
    /// </summary>
    public static string GetKey(TenantId tenant) => $"tenant:{tenant.Value}";
}
