using Quorate.Hosting;

namespace Quorate.Cli.Tests;

[Trait("Tier", "Slow")]
public class UserCommandTests
{
    [Fact]
    public void Users_are_added_and_removed_through_a_symbolic_link()
    {
        using var directory = new TemporaryDirectory();
        string target = Path.Join(directory.Path, "target"),
            link = Path.Join(directory.Path, "users");
        File.WriteAllText(target, "# stays\nold certificate read=* # goes with its user\n");
        File.CreateSymbolicLink(link, target);

        using (var add = TestedCommand.Start("user", "add", "ann", "--file", link, "--manage", "shop", "--read", "orders/*"))
        {
            add.WriteLine("\uFEFFsecret ");
            Assert.Equal(0, add.WaitForExitCode());
            Assert.Contains("white space", add.Error, StringComparison.Ordinal);
            Assert.Contains("read=orders/* matches only", add.Error, StringComparison.Ordinal);
        }
        Assert.Equal(0, InProcessCommand.Run("user", "remove", "old", "--file", link).Code);
        Assert.Contains(
            "there is no such user",
            InProcessCommand.Run("user", "remove", "old", "--file", link).Error,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "reserved",
            InProcessCommand.Run("user", "add", "(http)", "--certificate", "--file", link).Error,
            StringComparison.Ordinal
        );

        var ann = Assert.Single(UsersFile.Read(target)).Value;
        Assert.True(UserLine.Matches(ann.Secret, "secret "));
        Assert.Equal(["# stays", $"ann {ann.Secret} read=orders/* manage=shop"], File.ReadAllLines(link));
    }
}
