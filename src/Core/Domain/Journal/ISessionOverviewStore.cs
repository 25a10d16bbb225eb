using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Journal;

/// <summary>Stores a serialized <see cref="SessionOverview"/> for each large session. Overviews are a cache and can be deleted at any time.</summary>
public interface ISessionOverviewStore
{
    /// <summary>Reads a session's row and overview in one query. Returns null if the session or its events do not exist.</summary>
    Task<SessionLookup?> FindSessionAsync(SessionId session, string buildId);

    /// <summary>Loads the history like <see cref="ISessionJournal.LoadHistoryAsync"/>, without reading the session's row again.</summary>
    Task<SessionHistory> LoadHistoryAsync(SessionLookup lookup);

    /// <summary>Saves an overview, unless the session has newer events or retention deleted its events.</summary>
    Task SaveOverviewAsync(SessionId session, long lastEventSeq, string buildId, byte[] content);
}

/// <summary>A stored session whose history has not been loaded.</summary>
/// <param name="Overview">The overview that the requested build saved for the session's last event, or null if there is none.</param>
public sealed record SessionLookup(SessionId Session, TenantId Tenant, SessionStaticRow Static, byte[]? Overview);
