using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Hosting;

[Collection(ApiCollection.Name)]
public sealed class CommandWarmUpTests(ApiFixture fixture)
{
    [Fact]
    public async Task WarmUp_RealServer_CompletesItsReadAndStoresNothing()
    {
        var services = fixture.Host.Api.Services;
        var token = TestContext.Current.CancellationToken;

        var run = await ActivatorUtilities.CreateInstance<CommandWarmUp>(services).RunAsync(token);

        run.State.ShouldBe(SessionState.Completed);
        (await services.GetRequiredService<ISessionReader>().GetSessionHeadAsync(run.TenantId, run.SessionId, token)).ShouldBeNull();
        (await services.GetRequiredService<IAuditLog>().ListEntriesAsync(run.TenantId, 1, null, token)).Items.ShouldBeEmpty();
    }
}
