using Cavra.Actors.Operations;

namespace Cavra.Actors.ApiHost.Tests.Support;

/// <summary>A cluster format whose level a test can set.</summary>
internal sealed class SettableClusterFormat : IClusterFormat
{
    public int Level { get; set; }

    public Task<ImmutableArray<FormatMember>> GetMembersAsync(CancellationToken cancellationToken) =>
        Task.FromResult(ImmutableArray<FormatMember>.Empty);
}
