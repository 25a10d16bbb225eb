using Cavra.Actors.Runbooks.Inputs.Secrets;
using Cavra.Actors.Runbooks.Loading;

namespace Cavra.Actors.Runbooks.Tests.Inputs;

public sealed class SecretInputRulesTests
{
    [Theory]
    [InlineData("name: password", true)]
    [InlineData("name: db_password", true)]
    [InlineData("name: apiToken", true)]
    [InlineData("name: passcode, type: integer", true)]
    [InlineData("name: pin, secret: true", true)]
    [InlineData("name: secret, secret: false, default: web-tls", false)]
    [InlineData("name: rotate_secret, type: boolean", false)]
    [InlineData("name: secret, enum: [db, mail]", false)]
    [InlineData("name: password_file", false)]
    [InlineData("name: bypass", false)]
    [InlineData("name: key", false)]
    public void IsSecret_Declaration_FollowsTheFieldAndThenTheName(string declaration, bool isSecret) =>
        SecretInputDetector.IsSecret(Load(declaration, "command: [date]").Runbook!.Inputs[0]).ShouldBe(isSecret);

    [Theory]
    [InlineData("name: token, default: abcdef")]
    [InlineData("name: token, type: list")]
    [InlineData("name: private_key, type: file")]
    [InlineData("name: mode, secret: true, enum: [a, b]")]
    public void Load_DeclarationThatShowsTheValue_IsRefused(string declaration) =>
        Load(declaration, "command: [date]").Problems.ShouldHaveSingleItem().Path.ShouldBe("inputs[0]");

    [Theory]
    [InlineData("command: [date], hosts: '{{inputs.token}}'", "hosts")]
    [InlineData("command: [date], cwd: '/srv/{{inputs.token}}'", "directory")]
    [InlineData("command: [date], targets: ['{{inputs.token}}']", "targets")]
    [InlineData("command: [date], when: inputs.token == 'abcd'", "condition")]
    [InlineData("command: [echo, '{{item}}'], for_each: ['{{inputs.token}}']", "items")]
    [InlineData("ask: 'Type {{inputs.token}}'", "manual")]
    [InlineData("connector: http, command: [GET, 'https://{{inputs.token}}.example/']", "URL")]
    [InlineData("connector: ansible, folder: p, hosts: web-1, command: [site.yml, --tags, '{{inputs.token}}']", "playbook")]
    [InlineData("cluster: k, preview: auto, command: [kubectl, annotate, pod, a, 'x={{inputs.token}}']", "preview")]
    public void Load_UseThatShowsTheValue_IsRefusedUnlessTheInputIsPublic(string step, string place)
    {
        Load("name: token", step).Problems.ShouldHaveSingleItem().Message.ShouldMention($"inputs.token ... {place} ... secret: false");
        Load("name: token, secret: false", step).Problems.ShouldBeEmpty();
    }

    [Fact]
    public void Load_ConditionOnWhetherASecretWasGiven_IsAccepted() =>
        Load("name: token", "command: [date], when: inputs.token != ''").Problems.ShouldBeEmpty();

    private static RunbookLoadResult Load(string input, string step) =>
        RunbookLoader.Load("runbook_id: rb-a\ninputs: [{" + input + "}]\nsteps: [{" + step + "}]");
}
