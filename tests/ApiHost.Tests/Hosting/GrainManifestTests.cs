using Cavra.Actors.ApiHost.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;

namespace Cavra.Actors.ApiHost.Tests.Hosting;

[Collection(ApiCollection.Name)]
public sealed class GrainManifestTests(ApiFixture api)
{
    /// <summary>With any other name, Orleans cannot resolve the grain in a cluster that also has silos of the last release.</summary>
    [Theory]
    [InlineData("executionsession", "Cavra.Actors.Sessions.ExecutionSession")]
    [InlineData("agentworker", "Cavra.Actors.Workers.AgentWorkerGrain")]
    [InlineData("approvaltask", "Cavra.Actors.Approvals.ApprovalTaskGrain")]
    [InlineData("source", "Cavra.Actors.Sources.SourceFollowerGrain")]
    public void GrainManifest_ReleasedGrain_KeepsReleasedClassName(string grainType, string className) =>
        api.Host.Api.Services.GetRequiredService<IClusterManifestProvider>().LocalGrainManifest.Grains[GrainType.Create(grainType)]
            .Properties[WellKnownGrainTypeProperties.FullTypeName].ShouldBe(className);
}
