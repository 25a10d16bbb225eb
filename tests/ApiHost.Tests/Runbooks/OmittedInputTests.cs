using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Runbooks;

[Collection(ApiCollection.Name)]
public class OmittedInputTests(ApiFixture fixture)
{
    private const string Change = "steps: [{command: [touch, 'mark{{inputs.suffix}}']}]";

    [Fact]
    public async Task Save_OnlyRequiredFalseIsAdded_KeepsTheDigestAndAllowsTheRun()
    {
        var tenant = fixture.CreateTenant();
        var first = await SaveAsync(tenant, "rb-mark", "inputs: [{name: suffix}]\n" + Change);
        (await PreviewAsync(tenant, "rb-mark")).ShouldBeProblem(422, "inputs_invalid");

        var second = await SaveAsync(tenant, "rb-mark", "inputs: [{name: suffix, required: false}]\n" + Change);

        (second["version"].GetInt32(), second["digest"].GetString()).ShouldBe((2, first["digest"].GetString()));
        (await PreviewAsync(tenant, "rb-mark")).Status.ShouldBe(200);
    }

    [Theory]
    [InlineData("", "steps: [{use: rb-mark}]", 422)]
    [InlineData(", required: false", "steps: [{use: rb-mark}]", 200)]
    [InlineData("", "inputs: [{name: a}]\nsteps: [{use: rb-mark, with: {suffix: '{{inputs.a}}'}}]", 422)]
    [InlineData("", "inputs: [{name: a, required: false}]\nsteps: [{use: rb-mark, with: {suffix: '{{inputs.a}}'}}]", 200)]
    [InlineData(", default: b", "inputs: [{name: a}]\nsteps: [{use: rb-mark, with: {suffix: '{{inputs.a}}'}}]", 200)]
    [InlineData(", default: b", "inputs: [{name: a}]\nsteps: [{use: rb-mark, with: {suffix: 'b{{inputs.a}}'}}]", 422)]
    public async Task Preview_IncludedChangeUsesOmittedInput_IsRefusedUnlessItIsOptional(string declaration, string outer, int status)
    {
        var tenant = fixture.CreateTenant();
        await SaveAsync(tenant, "rb-mark", $"inputs: [{{name: suffix{declaration}}}]\n{Change}");
        await SaveAsync(tenant, "rb-outer", outer);

        var preview = await PreviewAsync(tenant, "rb-outer");

        preview.Status.ShouldBe(status, preview.Text);
    }

    [Fact]
    public async Task Put_ScheduleOrWebhookOmitsTheInput_IsRefused()
    {
        var tenant = fixture.CreateTenant();
        await SaveAsync(tenant, "rb-mark", "inputs: [{name: suffix}, {name: count, type: integer, required: true}]\n" + Change);
        Task<TestApiResponse> PutHookAsync(object inputs) => tenant.Admin.PutAsync("/api/v1/hooks/alerts", new
        {
            kind = "alertmanager",
            rules = new[] { new { name = "all", ticket = "INC-1", runbook = "rb-mark", inputs } },
        });

        (await tenant.Operator.PutAsync("/api/v1/schedules/hourly", new { runbook_id = "rb-mark", every = "1h", inputs = new { count = 1 } }))
            .ShouldHaveFieldError("inputs.suffix");
        (await PutHookAsync(new { count = "{{/labels/count}}" })).ShouldHaveFieldError("rules[0].inputs.suffix");
        (await PutHookAsync(new { count = "{{/labels/count}}", suffix = "{{/labels/suffix}}" })).Status.ShouldBe(201);
    }

    private static async Task<TestApiResponse> SaveAsync(TestTenant tenant, string id, string yaml)
    {
        var saved = await tenant.Admin.PutAsync("/api/v1/runbooks/" + id, "environments: [dev]\n" + yaml, "application/yaml");
        saved.Status.ShouldBeOneOf([200, 201], saved.Text);
        return saved;
    }

    private static Task<TestApiResponse> PreviewAsync(TestTenant tenant, string id) =>
        tenant.Operator.PostAsync("/api/v1/executions/preview", new { runbook_id = id, ticket_id = "INC-1" });
}
