using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.ApiHost.Tests.Teams;

namespace Cavra.Actors.ApiHost.Tests.Approvals;

[Collection(ApiCollection.Name)]
public sealed class RunWindowEndpointTests(ApiFixture fixture)
{
    private const string Change = "{name: Act, command: [touch, a], critical: true}";

    [Theory]
    [InlineData(-1, null, "start_at")]
    [InlineData(31 * 24, null, "start_at")]
    [InlineData(null, 1, "start_by")]
    [InlineData(2, 1, "start_by")]
    [InlineData(1, 26, "start_by")]
    public async Task Preview_InvalidWindow_NamesTheField(int? fromHour, int? untilHour, string field)
    {
        var response = await PreviewAsync(Change, fromHour, untilHour);

        response.ShouldBeProblem(400, "validation_failed");
        response["errors"].EnumerateObject().ShouldHaveSingleItem().Name.ShouldBe(field);
    }

    [Fact]
    public async Task Preview_ManualStep_IsRefusedBeforeTheChangeAndWarnsAfterIt()
    {
        const string Manual = "{name: Ask, ask: Ready}";

        (await TwoTeams.Expect(PreviewAsync($"{Change}, {Manual}", 1, null)))["warnings"].GetRawText().ShouldMention("Step 2 ... manual");
        (await PreviewAsync($"{Manual}, {Change}", 1, null))["errors"].GetProperty("start_at").GetRawText().ShouldContain("step 1");
    }

    private Task<TestApiResponse> PreviewAsync(string steps, int? fromHour, int? untilHour) =>
        fixture.CreateTenant().Operator.PostAsync("/api/v1/executions/preview", new
        {
            draft = $"runbook_id: rb-later\ntitle: Later\nsteps: [{steps}]\n",
            environment_profile = "dev-flex",
            start_at = DateTimeOffset.UtcNow + (fromHour * TimeSpan.FromHours(1)),
            start_by = DateTimeOffset.UtcNow + (untilHour * TimeSpan.FromHours(1)),
        });
}
