using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.ApiHost.Tests.Teams;
using static Cavra.Actors.ApiHost.Tests.Teams.TwoTeams;

namespace Cavra.Actors.ApiHost.Tests.Clouds;

/// <summary>Checks which approvals and which login a command on a cloud gets in prod. No command runs.</summary>
[Collection(ApiCollection.Name)]
public sealed class CloudPlanTests(ApiFixture fixture)
{
    [Fact]
    public Task ProvenRead_JustRuns_WithTheReadLogin() => AssertPlansAsync("none, read", "aws-prod",
        "aws s3 ls s3://assets --recursive",
        "aws s3 ls | grep js | wc -l",
        "aws ec2 describe-instances --query 'Reservations[].Instances[?State.Name==`running`]' --output json | jq -r '.[]'",
        "aws s3api list-object-versions --bucket state --prefix shop/terraform.tfstate",
        "aws --region us-west-2 rds describe-db-instances",
        "aws sqs get-queue-attributes --queue-url https://sqs.us-east-1.amazonaws.com/1/q --attribute-names All");

    [Fact]
    public Task ReadWithoutTheCloudsPrograms_JustRuns_WithoutALogin() =>
        AssertPlansAsync("none, ", "aws-prod", "env", "printenv AWS_SECRET_ACCESS_KEY", "sha256sum /work/plan");

    [Fact]
    public Task ReadThatCouldRevealItsLoginOrData_Asks() => AssertPlansAsync("1, write", "aws-prod",
        "aws secretsmanager get-secret-value --secret-id db",
        "aws s3 cp s3://assets/terraform.tfstate -",
        "aws configure export-credentials",
        "aws s3 ls --debug",
        "aws s3 ls --endpoint-url https://other.example",
        "aws s3 ls --end other.example",
        "AWS_ENDPOINT_URL=https://other.example aws s3 ls",
        "aws s3 ls \"s3://$AWS_SECRET_ACCESS_KEY\"",
        "aws s3 ls; env",
        "aws s3 ls; cat /proc/self/env*",
        "aws s3 ls | jq -n env",
        "aws s3 ls | awk 'BEGIN { for (n in ENVIRON) print ENVIRON[n] }'");

    [Fact]
    public Task Read_OnACloudWithoutAReadLogin_Asks() => AssertPlansAsync("1, write", "write-only", "aws s3 ls");

    [Fact]
    public Task Change_NeedsOneApprover() => AssertPlansAsync("1, write", "aws-prod",
        "aws s3 sync s3://a s3://b --exclude '*.log'",
        "aws ec2 create-tags --resources i-1 --tags Key=a,Value=b",
        "aws ssm put-parameter --name mode --value $(date +%s) --overwrite",
        "aws s3 sync \"$(cat source)\" \"s3://$(cat bucket)\" --exclude \"$(cat pattern)\"",
        "aws lambda invoke --function-name f /dev/stdout",
        "aws cloudfront create-invalidation --distribution-id E --paths '/*'",
        "echo '{}' >p.json && aws s3api put-bucket-policy --bucket b --policy file://p.json");

    [Fact]
    public Task Deletion_NeedsTwoApprovers_OnEveryCloud() => AssertPlansAsync("2, write", "aws-prod",
        "aws s3 rm s3://b/x",
        "aws s3 sync s3://a s3://b --delete",
        "aws s3 sync s3://a s3://b \"$(cat options)\"",
        "aws s3 sync s3://a $(cat rest)",
        "mkdir out && date >out/index.html && aws s3 sync out s3://site --delete",
        "aws s3 sync s3://a copy && aws s3 sync copy s3://b --delete",
        "aws s3 $(cat verb) s3://b/x",
        "aws --region $(cat region) s3 ls",
        "aws ec2 terminate-instances --instance-ids i-1",
        "aws kms schedule-key-deletion --key-id k",
        "gcloud sql instances delete db",
        "gsutil -m rsync -d -r gs://a gs://b",
        "rclone sync a:site b:site",
        "az group delete --name shop",
        "hcloud server delete web-1",
        "tofu destroy -auto-approve");

    [Fact]
    public Task LocalPath_IsRefused() => AssertPlansAsync("local_path", "aws-prod",
        "aws s3 sync . s3://site --delete",
        "aws s3 sync \"$PWD\" s3://site --delete",
        "gcloud storage rsync -r --delete-unmatched-destination-objects -u . gs://site",
        "date >stamp && aws s3 sync . s3://site --delete",
        "aws s3 sync --delete --exclude '*.map' dist s3://site",
        "aws s3 mv s3://b/x .",
        "aws s3 cp s3://b/x out.txt",
        "aws s3 cp s3://b/x - >out.txt",
        "aws s3api get-object --bucket b --key k out.bin",
        "aws s3api put-bucket-policy --bucket b --policy file://p.json");

    [Fact]
    public Task Profile_IsRefused() => AssertPlansAsync("target_invalid", "aws-prod", "aws s3 ls --profile prod");

    [Fact]
    public async Task AnotherTeam_CanNeitherSeeNorUseTheCloud()
    {
        var teams = await CreateTeamsAsync();

        (await teams.Outsider.PostAsync("/api/v1/commands", new { command = "aws s3 ls", target = "cloud/aws-prod" }))
            .ShouldBeProblem(403, "access_denied");
        (await ListAsync(teams.Outsider, "clouds", "name")).ShouldBeEmpty();
        (await ListAsync(teams.Member, "clouds", "name")).ShouldBe(["aws-prod", "write-only"]);
    }

    [Fact]
    public async Task CloudsCredential_DeclaredByAStep_IsRefused()
    {
        var teams = await CreateTeamsAsync();
        await Expect(SaveRunbookAsync(teams.Lead, "rb-pay-key", "{command: [aws, s3, ls], credentials: [{id: key-write, env: KEY}]}"));

        var start = await teams.Member.PostAsync(
            "/api/v1/executions", new { runbook_id = "rb-pay-key", ticket_id = "PAY-1", environment_profile = "prod-standard" });

        start.ShouldBeProblem(422, "target_invalid");
    }

    [Theory]
    [InlineData("endpoints", "[\"*.com:443\"]")]
    [InlineData("variables", "{\"AWS_SECRET_ACCESS_KEY\":\"x\"}")]
    [InlineData("variables", "{\"LD_PRELOAD\":\"x\"}")]
    [InlineData("read_credential", "\"key-write\"")]
    [InlineData("private_networks", "[\"everything\"]")]
    public async Task Put_WithAnUnsafeSetting_IsRefused(string field, string value)
    {
        var body = $$"""{"environment":"prod","provider":"aws","write_credential":"key-write","{{field}}":{{value}}}""";

        (await fixture.CreateTenant().Admin.PutAsync("/api/v1/clouds/bad", body, "application/json")).ShouldHaveFieldError(field);
    }

    private static async Task<string> DescribePlanAsync(TwoTeams teams, string cloud, string command)
    {
        var preview = await Expect(teams.Member.PostAsync("/api/v1/commands/preview", new { command, target = $"cloud/{cloud}" }));
        if (preview["problems"].EnumerateArray().Select(problem => problem.GetProperty("code").GetString()).FirstOrDefault() is { } code)
            return code;
        var step = preview["steps"][0];
        var isAutomatic = step.GetProperty("gate") is var gate && (gate.ValueKind == JsonValueKind.Null || gate.GetProperty("automatic").GetBoolean());
        var logins = step.GetProperty("credentials").EnumerateArray().Select(id => id.GetString()!.Split('-')[^1]);
        return $"{(isAutomatic ? "none" : gate.GetProperty("quorum").GetString()![..1])}, {string.Join(' ', logins)}";
    }

    private async Task AssertPlansAsync(string expected, string cloud, params string[] commands)
    {
        var teams = await CreateTeamsAsync();
        foreach (var command in commands)
            (await DescribePlanAsync(teams, cloud, command)).ShouldBe(expected, command);
    }

    private async Task<TwoTeams> CreateTeamsAsync()
    {
        var teams = await CreateAsync(fixture);
        await teams.Tenant.CreateClient("piet", "approver", "payments").GetAsync("/api/v1/me");
        foreach (var id in new[] { "key-read", "key-write", "only-write" })
        {
            var key = ArtifactTestSession.CreateBinaryContent("AWS_SECRET_ACCESS_KEY=invented"u8.ToArray());
            await Expect(teams.Lead.SendAsync(HttpMethod.Put, $"/api/v1/credentials/{id}?scope=prod", key));
        }

        foreach (var (name, read, write) in new[] { ("aws-prod", "key-read", "key-write"), ("write-only", null, "only-write") })
        {
            var labels = new { team = "payments" };
            var cloud = new { environment = "prod", provider = "aws", read_credential = read, write_credential = write, labels };
            await Expect(teams.Lead.PutAsync($"/api/v1/clouds/{name}", cloud));
        }

        return teams;
    }
}
