using Cavra.Actors.Operations;

namespace Cavra.Actors.Silo.Lifetime;

/// <summary>A server starts only after it has raised the stored format to its own.</summary>
internal sealed class NewestClusterFormat(IServerRoster roster) : IClusterFormat
{
    public int Level => FormatLevel.Newest;

    public Task<ImmutableArray<FormatMember>> GetMembersAsync(CancellationToken cancellationToken) => roster.ListMembersAsync(cancellationToken);
}
