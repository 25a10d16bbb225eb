using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Runbooks.Clouds;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Tests.Wrap;

public sealed class CloudCallFilesTests
{
    [Theory]
    [InlineData("aws --region eu-west-1 s3 cp --acl private o.csv s3://b/ --sse-c-key fileb://key", "<o.csv <key")]
    [InlineData("aws s3 cp invoke s3://b/", "<invoke")]
    [InlineData("aws s3 cp s3://a/x s3://b/", "")]
    [InlineData("aws s3 cp - s3://b/x", "")]
    [InlineData("aws s3api put-object --key /tmp/x --body /tmp/x", "</tmp/x")]
    [InlineData("aws lambda invoke --payload=file://in.json --no-cli-pager out", "<in.json >out")]
    [InlineData("aws apigateway get-export --rest-api-id a api.json", ">api.json")]
    [InlineData("gcloud storage cp a b gs://b", "<a <b")]
    [InlineData("gcloud storage rsync -r gs://b out", ">out")]
    [InlineData("gcloud projects set-iam-policy shop present.json", "<present.json")]
    [InlineData("gcloud iam service-accounts keys create present.json --iam-account=a", ">present.json")]
    [InlineData("rclone copy store:site out", ">out")]
    [InlineData("mc cp present/x store/b", "<present/x")]
    [InlineData("az storage blob download --name a --file out", ">out")]
    public void Call_NamesItsSourcesAndDestinations(string call, string expected)
    {
        var words = call.Split(' ');

        var files = new CloudCallFiles(words[0], words[1..], path => path.StartsWith("present", StringComparison.Ordinal));

        string.Join(' ', files.Paths.OrderBy(path => path.Index).Select(path => (path.IsDestination ? ">" : "<") + path.Path)).ShouldBe(expected);
        files.Paths.ShouldAllBe(path => words[path.Index + 1].EndsWith(path.Path, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("aws s3 cp - s3://b/x", true)]
    [InlineData("aws s3api put-object --body /dev/stdin", true)]
    [InlineData("./deploy.sh --dry-run a-b", false)]
    public void Call_WithStandardInputAsItsSource_IsNotAdvisedToRunWithoutIt(string call, bool namesInput) =>
        StdinRules.NamesStdin(ShellQuoting.FormatCommand(call.Split(' '))).ShouldBe(namesInput);
}
