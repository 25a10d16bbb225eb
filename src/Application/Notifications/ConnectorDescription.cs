namespace Cavra.Actors.Application.Notifications;

/// <summary>The settings of a notification connector that are safe to show. It has no secrets and no URL path.</summary>
/// <param name="UntestableReason">Why a test notification cannot be sent, or null if it can.</param>
public sealed record ConnectorDescription(
    string Name, string Type, string Host, bool Enabled, ImmutableArray<string> Events, string? UntestableReason);
